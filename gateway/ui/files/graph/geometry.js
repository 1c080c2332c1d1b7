// Pure geometry of a drawn graph.

/** @typedef {{x: number, y: number}} Point */
/** @typedef {Point & {width: number, height: number}} Box Its center and size. */
/** @typedef {{bends: Point[], label: Point, ports: number[]}} Route `ports`: the vertical offsets of its ends. */
/** @typedef {{path: string, label: Point, end: Point, direction: number}} Line `direction` at its end: 1 is right. */
/**
 * @typedef {{boxes: Map<string, Box>, routes: Map<string, Route>, arranged: Set<string>}} Placement
 * `arranged`: the nodes that the layout has placed.
 */
/**
 * @typedef {object} Shape What a layout needs to know. An edge's size is that of its label.
 * @property {{id: string, width: number, height: number}[]} nodes
 * @property {{id: string, from: string, to: string, width: number, height: number}[]} edges
 */

const COLUMN_GAP = 90;
const ROW_GAP = 14;

/** @param {Box} a @param {Box} b */
const overlap = (a, b) =>
  Math.abs(a.x - b.x) < (a.width + b.width) / 2 + ROW_GAP && Math.abs(a.y - b.y) < (a.height + b.height) / 2 + ROW_GAP;

/**
 * Adapts a placement to a changed graph without moving anything: a new node takes a free place beside a neighbor.
 * @param {Placement} before @param {Shape} shape @returns {Placement}
 */
export function extend(before, shape) {
  /** @type {Map<string, Box>} */
  const boxes = new Map();
  for (const {id} of shape.nodes) {
    const box = before.boxes.get(id);
    if (box) boxes.set(id, box);
  }
  const kept = new Set(boxes.keys());
  for (const {id, width, height} of shape.nodes.filter(node => !kept.has(node.id))) {
    const edge = shape.edges.find(({from, to}) => (from === id && boxes.has(to)) || (to === id && boxes.has(from)));
    const beside = edge && boxes.get(edge.from === id ? edge.to : edge.from);
    const box = {x: width / 2, y: height / 2, width, height};
    if (edge && beside) {
      const distance = (beside.width + width) / 2 + COLUMN_GAP + edge.width;
      Object.assign(box, {x: beside.x + (edge.from === id ? -distance : distance), y: beside.y});
    }
    while ([...boxes.values()].some(other => overlap(box, other))) box.y += ROW_GAP;
    boxes.set(id, box);
  }
  /** @type {Map<string, Route>} */
  const routes = new Map();
  for (const {id, from, to} of shape.edges) {
    const route = before.routes.get(id);
    if (route && kept.has(from) && kept.has(to)) routes.set(id, route);
  }
  return {boxes, routes, arranged: new Set([...before.arranged].filter(id => kept.has(id)))};
}

/**
 * The line from one box to another, and the place of its label.
 * @param {Box} from @param {Box} to @param {Route | undefined} route @returns {Line}
 */
export function line_between(from, to, route) {
  if (from === to) {
    const [x, y] = [from.x + from.width / 2, from.y];
    return {path: `M${x} ${y - 12}c44 -10 44 34 0 24`, label: {x: x + 33, y}, end: {x, y: y + 12}, direction: -1};
  }
  const sign = to.x >= from.x ? 1 : -1;
  const is_stacked = Math.abs(to.x - from.x) < (from.width + to.width) / 2;
  // Without a route, a line that runs backwards is lowered, or it would cover the one that runs forwards.
  const ports = route?.ports ?? (sign < 0 ? [10, 10] : [0, 0]);
  const start = {x: from.x + (sign * from.width) / 2, y: from.y + ports[0]};
  const end = {x: to.x + ((is_stacked ? sign : -sign) * to.width) / 2, y: to.y + ports[1]};
  if (is_stacked) {
    const x = (sign > 0 ? Math.max(start.x, end.x) : Math.min(start.x, end.x)) + sign * 48;
    return {
      path: `M${start.x} ${start.y}C${x} ${start.y} ${x} ${end.y} ${end.x} ${end.y}`,
      label: {x: (start.x + end.x + 6 * x) / 8, y: (start.y + end.y) / 2},
      end,
      direction: -sign,
    };
  }
  const points = [start, ...(route?.bends ?? []), {x: end.x - sign * 7, y: end.y}];
  const curves = points.slice(1).map((point, i) => {
    const third = (point.x - points[i].x) / 3;
    return `C${points[i].x + third} ${points[i].y} ${point.x - third} ${point.y} ${point.x} ${point.y}`;
  });
  return {
    path: `M${start.x} ${start.y}${curves.join("")}`,
    label: route?.label ?? {x: (start.x + points[1].x) / 2, y: (start.y + end.y) / 2},
    end,
    direction: sign,
  };
}

/** The box around everything. @param {Placement} placement @returns {Box} */
export function bounds_of({boxes, routes}) {
  const points = [...routes.values()].flatMap(route => route.bends);
  for (const {x, y, width, height} of boxes.values())
    points.push({x: x - width / 2, y: y - height / 2}, {x: x + width / 2, y: y + height / 2});
  if (points.length === 0) return {x: 0, y: 0, width: 1, height: 1};
  const xs = points.map(point => point.x),
    ys = points.map(point => point.y);
  const [left, right, top, bottom] = [Math.min(...xs), Math.max(...xs), Math.min(...ys), Math.max(...ys)];
  return {x: (left + right) / 2, y: (top + bottom) / 2, width: right - left, height: bottom - top};
}
