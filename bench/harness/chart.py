"""Draws a run's ratios as a bar chart in SVG, readable on a light and a dark page."""

import math
from html import escape

from .agents import require
from .cases import HEADINGS
from .formatting import number
from .report import Run
from .sweep_report import median_ratio, worst_first

WIDTH, LABELS, TOP, ROW, BAR = 900, 460, 70, 19, 12
LEAST_DRAWN = 1 / 8  # a longer bar is cut off with an arrow, or it would leave the others no room
BETTER, WORSE, INK = "#3b7dd8", "#d9822b", "#7d8590"
Line = tuple[str, list[float]]  # a row with its ratio in each column, or a heading with none


def text(x: float, y: float, words: str, anchor: str = "start", weight: str = "normal") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}" font-weight="{weight}">{escape(words.replace("`", ""))}</text>'


def lines_of(run: Run) -> list[Line]:
    """The last are the worst result of the run and its worst in CPU, whether or not their rows are meant for the chart."""
    compared = [(each, ratio) for each in run.results if (ratio := each.ratio)]
    require(compared and not run.failures, "a chart needs a baseline, and a run without failures")
    lines: list[Line] = []
    for heading in HEADINGS:
        rows: dict[str, list[float]] = {}
        for each, ratio in compared:
            if each.chart == heading:
                rows.setdefault(each.row, []).append(ratio)
        lines += [(heading, []), *rows.items()] if rows else []
    if swept := worst_first(run.sweep):
        heading = f"Every route and kind of DNS query ({len({row.request for row in swept})} requests, two sizes)"
        lines += [(heading, []), ("Median, CPU", [median_ratio(swept)]), (f"Worst: {swept[0].request}", [swept[0].ratio])]
    compared.sort(key=lambda pair: pair[1])
    worst = compared[:1] + [pair for pair in compared if pair[0].figure.endswith("_us")][:1]
    columns = "; ".join(dict.fromkeys(each.column for each, _ in worst))
    heading = f"Worst of this run's {len(compared)} {'other ' if swept else ''}results ({columns})"
    return [*lines, (heading, []), *{each.row: [ratio] for each, ratio in reversed(worst) if ratio < 1 or each is worst[0][0]}.items()]


def draw(run: Run) -> str:
    """The axis is logarithmic and bars start at 1, so a disadvantage points to the left."""
    lines = lines_of(run)
    ratios = [max(ratio, LEAST_DRAWN) for _, each in lines for ratio in each]
    low, high = math.floor(math.log2(min(1, *ratios))), math.ceil(math.log2(max(2, *ratios)))
    bottom = TOP + ROW * len(lines)

    def x_of(ratio: float) -> float:
        return LABELS + 50 + (math.log2(max(ratio, LEAST_DRAWN)) - low) / (high - low) * (WIDTH - LABELS - 75)

    title = f"The advantage of {' over '.join(run.names)} (1 is equal; logarithmic)"
    parts = [f"<title>{escape(title)}</title>", text(8, 18, title, weight="bold")]
    parts.append(
        text(8, 37, "A line spans a row's variants: TLS and ACLs, through a client agent, more data or servers, other Raft timeouts.")
    )
    parts.append(text(8, 55, f"Commit {run.facts['Commit']}; build: {run.facts['Build']}; {run.facts['Machine'].split(',')[0]}"))
    for power in range(low, high + 1):
        x = x_of(2**power)
        parts.append(f'<path d="M{x:.0f} {TOP}V{bottom}" stroke="{INK}" opacity="{0.25 if power else 1}"/>')
        if power % math.ceil((high - low) / 9) == 0:
            parts.append(text(x, bottom + 16, str(2**power) if power >= 0 else f"1/{2**-power}", "middle"))
    for place, (label, each) in enumerate(lines):
        y = TOP + ROW * place
        if not each:
            parts.append(text(8, y + BAR, label, weight="bold"))
            continue
        parts += [text(22, y + BAR - 1, label), text(LABELS + 40, y + BAR - 1, number(each[0]), "end", "bold")]
        left, right = sorted((x_of(1), x_of(each[0])))
        color = BETTER if each[0] >= 1 else WORSE
        parts.append(f'<rect x="{left:.0f}" y="{y}" width="{right - left:.0f}" height="{BAR}" fill="{color}" opacity="0.6"/>')
        if each[0] < LEAST_DRAWN:
            parts.append(f'<path d="M{left:.0f} {y}v{BAR}l-8 -{BAR // 2}z" fill="{color}" opacity="0.6"/>')
        if len(each) > 1:
            parts.append(f'<path d="M{x_of(min(each)):.0f} {y + 2}v8m0 -4H{x_of(max(each)):.0f}m0 -4v8" stroke="{INK}" stroke-width="2"/>')
    height = bottom + 26
    size = f'width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}"'
    head = f'<svg xmlns="http://www.w3.org/2000/svg" {size} role="img" font-family="sans-serif" font-size="13" fill="{INK}">'
    return "\n".join([head, *parts, "</svg>", ""])
