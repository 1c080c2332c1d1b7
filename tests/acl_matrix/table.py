"""The text format of consul.txt and differences.txt. See README.md."""

import collections
import dataclasses
import pathlib

from acl_matrix.tokens import TOKENS

RECORDED = pathlib.Path(__file__).with_name("consul.txt")
DIFFERENCES = pathlib.Path(__file__).with_name("differences.txt")
ROLES = ["server", "client"]
COLUMNS = [(token, role) for token in TOKENS for role in ROLES]


@dataclasses.dataclass
class Block:
    comment: str = ""
    cases: list = dataclasses.field(default_factory=list)
    row: dict = dataclasses.field(default_factory=dict)


def add_cells(row, line):
    outcome, _, words = line.strip().partition(": ")
    assert words, f"no tokens in {line!r}"
    for word in words.split():
        free = [column for column in COLUMNS if column not in row]
        columns = [column for column in free if word in ("*", column[0], "@".join(column))]
        assert columns, f"{word!r} is unknown or repeated in {line!r}"
        row.update(dict.fromkeys(columns, outcome))


def parse(text):
    """The blocks. A comment applies to all blocks of its paragraph."""
    blocks = []
    for paragraph in text.split("\n\n"):
        block = Block()
        for line in paragraph.splitlines():
            if line.startswith("#"):
                block.comment += line[1:]
            elif line.startswith(" "):
                assert block.cases, f"no request before {line!r}"
                add_cells(block.row, line)
            else:
                if block.row:
                    block = Block(block.comment)
                if not block.cases:
                    blocks.append(block)
                block.cases.append(line)
    return blocks


def merge(blocks):
    """{case name: {(token, role): outcome}}; later blocks override earlier ones."""
    table = {}
    for block in blocks:
        for name in block.cases:
            table.setdefault(name, {}).update(block.row)
    return table


def format_row(row):
    groups = collections.defaultdict(list)
    for token in TOKENS:
        outcomes = {f"{token}@{role}": row[token, role] for role in ROLES if (token, role) in row}
        if len(outcomes) == len(ROLES) and len(set(outcomes.values())) == 1:
            outcomes = {token: row[token, ROLES[0]]}
        for word, outcome in outcomes.items():
            groups[outcome].append(word)
    groups = dict(sorted(groups.items()))
    if len(row) == len(COLUMNS):
        commonest = max(groups, key=lambda outcome: len(groups[outcome]))
        del groups[commonest]
        groups[commonest] = ["*"]
    return "".join(f"    {outcome}: {' '.join(words)}\n" for outcome, words in groups.items())


def format_table(table):
    """Cases with equal rows share a block."""
    blocks = collections.defaultdict(str)
    for name, row in table.items():
        blocks[format_row(row)] += name + "\n"
    return "\n".join(names + row for row, names in blocks.items())


def mismatches(expected, observed):
    """The cells of one row that differ."""
    return {
        column: f"{outcome} (expected {expected.get(column)})" for column, outcome in observed.items() if outcome != expected.get(column)
    }
