"""The geometry of a graph of 20 services, as the browser draws it."""

import itertools
import math

import pytest

from support.sizes import size
from support.topology import register
from support.ui import UI_FLAG

# "caller:upstream,upstream"
MESHES = {
    "wide": "web:cart,search,users,orders,ads,reviews,media admin:users,orders,reports,audit mobile:cart,search,users,push "
    "cart:cache,db search:index users:db,cache orders:db,queue,mail reports:db reviews:db media:blobs batch:queue",
    "deep": "edge:web,mobile,admin web:cart,search,users,cache mobile:cart,users,push admin:reports,db cart:orders,cache search:index "
    "users:db,audit orders:pay,queue,mail,cart reports:db,blobs batch:queue,reports,ads",
}
STEP = size(4, 2)  # pixels between the points of a line
GEOMETRY = f"""({{
    boxes: [...document.querySelectorAll('.canvas .node > rect')].map(e => (b => [b.x, b.y, b.width, b.height])(e.getBBox())),
    edges: [...document.querySelectorAll('.canvas .edge')].map(edge => {{
        const line = edge.querySelector('.line'), {{e, f}} = edge.querySelector('.label').transform.baseVal[0].matrix;
        const points = Array.from({{length: line.getTotalLength() / {STEP}}}, (_, i) => line.getPointAtLength(i * {STEP}));
        return {{name: edge.ariaLabel, badge: [e, f], points: points.map(p => [p.x, p.y])}};
    }}),
    used: document.querySelector('.canvas svg > g').getBoundingClientRect().width / document.querySelector('.canvas').clientWidth,
}})"""


def longest_overlap(points, others):
    """For how many pixels a line stays within about 3 of another."""
    near = {(round(x) + i, round(y) + j) for x, y in others for i in range(-2, 3) for j in range(-2, 3)}
    runs = itertools.groupby((round(x), round(y)) in near for x, y in points)
    return STEP * max((len(list(run)) for is_near, run in runs if is_near), default=0)


@pytest.mark.parametrize("mesh", MESHES)
@pytest.mark.scaled
def test_edges_and_badges_are_distinct_and_fill_the_canvas(agents, open_tab, mesh):
    agent = agents(UI_FLAG)
    calls = {caller: upstreams.split(",") for caller, upstreams in (each.split(":") for each in MESHES[mesh].split())}
    for name in set(calls).union(*calls.values()):
        register(agent, name, *calls.get(name, []))
    tab = open_tab(agent, "#/topology")
    tab.wait("document.querySelectorAll('.canvas .node').length === 20")
    tab.check_appearance(f"layout-{mesh}")
    drawn = tab.run(GEOMETRY)
    assert len(drawn["edges"]) == sum(map(len, calls.values()))
    for one, other in itertools.combinations(drawn["edges"], 2):
        assert longest_overlap(one["points"], other["points"]) <= 24, (one["name"], other["name"])  # a crossing
    for edge in drawn["edges"]:
        distances = {each["name"]: min(math.dist(edge["badge"], point) for point in each["points"]) for each in drawn["edges"]}
        assert distances.pop(edge["name"]) <= STEP and min(distances.values()) > 12, edge["name"]
        for left, top, width, height in drawn["boxes"]:
            assert not any(left + 1 < x < left + width - 1 and top < y < top + height for x, y in edge["points"]), edge["name"]
    assert 0.85 < drawn["used"] <= 1
