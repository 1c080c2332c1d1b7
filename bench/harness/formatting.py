"""Figures and tables in Markdown."""

import math


def number(value: float) -> str:
    if 0 < value < 0.1:
        return f"{value:.{1 - math.floor(math.log10(value))}f}"
    return f"{value:,.{0 if value >= 100 or value == 0 else 1 if value >= 2 else 2}f}"


def table(heading: str, columns: list[str], rows: dict[str, list[str]]) -> list[str]:
    head = ["", heading, "", f"| | {' | '.join(columns)} |", "|---" * (1 + len(columns)) + "|"]
    return head + [f"| {row} | {' | '.join(cells)} |" for row, cells in rows.items()]
