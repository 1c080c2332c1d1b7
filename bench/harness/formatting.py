"""Figures and tables in Markdown."""


def number(value: float) -> str:
    return f"{value:,.{0 if value >= 100 or value == 0 else 1 if value >= 2 else 2}f}"


def table(heading: str, columns: list[str], rows: dict[str, list[str]]) -> list[str]:
    head = ["", heading, "", f"| | {' | '.join(columns)} |", "|---" * (1 + len(columns)) + "|"]
    return head + [f"| {row} | {' | '.join(cells)} |" for row, cells in rows.items()]
