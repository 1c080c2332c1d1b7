"""Reads the sections and tables of a generated page as a reader does, without the help of its generator."""

import re


def sections(page):
    """{anchor: text} for each `##` heading."""
    parts = re.split(r"(?m)^## (.*)\n", page)[1:]
    found = {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-"): text for title, text in zip(parts[::2], parts[1::2], strict=True)}
    assert 2 * len(found) == len(parts), "two headings have one anchor"
    return found


def named_rows(text):
    """(name, {column: cell}) for each name in the first column of a table. "The same." is the cell above it."""
    for table in re.findall(r"(?m)(?:^\|.*\n)+", text):
        header, _, *lines = ([cell.strip() for cell in re.split(r"(?<!\\)\|", line)[1:-1]] for line in table.splitlines())
        row = {}
        for cells in lines:
            row = {column: row[column] if cell == "The same." else cell for column, cell in zip(header, cells, strict=True)}
            yield from ((name, row) for name in re.findall(r"`([^`]+)`", cells[0]))
