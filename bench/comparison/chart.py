"""Draws ratios as a bar chart in SVG, readable on a light and a dark page."""

import math
from html import escape

WIDTH, LABELS, TOP, ROW, BAR = 820, 340, 58, 30, 11
COLORS = ("#3b7dd8", "#d9822b")
INK = "#7d8590"


def text(x: float, y: float, words: str, anchor: str = "start") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}">{escape(words)}</text>'


def draw(title: str, series: list[str], rows: list[tuple[str, list[float]]]) -> str:
    """The axis is logarithmic and bars start at 1, so a disadvantage points to the left."""
    ratios = [ratio for _, each in rows for ratio in each]
    low, high = math.floor(math.log2(min(1, *ratios))), math.ceil(math.log2(max(2, *ratios)))
    bottom = TOP + ROW * len(rows)

    def x_of(ratio: float) -> float:
        return LABELS + (math.log2(ratio) - low) / (high - low) * (WIDTH - LABELS - 50)

    parts = [f"<title>{escape(title)}</title>", text(8, 18, title)]
    for number, name in enumerate(series):
        x: float = LABELS + 110 * number
        parts += [f'<rect x="{x}" y="32" width="{BAR}" height="{BAR}" fill="{COLORS[number]}"/>', text(x + 16, 42, name)]
    for power in range(low, high + 1):
        x = x_of(2**power)
        parts += [f'<path d="M{x:.0f} {TOP - 4}V{bottom}" stroke="{INK}" opacity="{0.25 if power else 1}"/>']
        parts += [text(x, bottom + 16, f"{2**power:g}\N{MULTIPLICATION SIGN}", "middle")]
    for place, (label, each) in enumerate(rows):
        y = TOP + ROW * place
        parts.append(text(LABELS - 8, y + BAR + 4, label, "end"))
        for number, ratio in enumerate(each):
            left, right = sorted((x_of(1), x_of(ratio)))
            top = y + (BAR + 1) * number
            parts.append(f'<rect x="{left:.0f}" y="{top}" width="{right - left:.0f}" height="{BAR}" fill="{COLORS[number]}"/>')
            parts.append(f'<text x="{right + 4:.0f}" y="{top + BAR - 1}" font-size="11">{ratio:.1f}</text>')
    size = f'width="{WIDTH}" height="{bottom + 26}" viewBox="0 0 {WIDTH} {bottom + 26}"'
    head = f'<svg xmlns="http://www.w3.org/2000/svg" {size} role="img" font-family="sans-serif" font-size="13" fill="{INK}">'
    return "\n".join([head, *parts, "</svg>", ""])
