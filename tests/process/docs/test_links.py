"""Every relative link in a Markdown file leads to a file, and its anchor to a heading."""

import collections
import re
import urllib.parse

from support.source_files import ROOT, source_files


def without_fenced_code(page):
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(), flags=re.M | re.S)


def anchors(page):
    """As GitHub derives them from the headings."""
    seen, found = collections.Counter(), set()
    for heading in re.findall(r"^#+ +(.*)$", without_fenced_code(page), re.M):
        text = re.sub(r"\[(.*?)\]\(.*?\)", r"\1", heading)
        anchor = re.sub(r"[^\w\- ]", "", text.strip().lower()).replace(" ", "-")
        found.add(f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor)
        seen[anchor] += 1
    return found


def relative_links(page):
    """[(link, its file, its anchor)]"""
    prose = re.sub(r"`[^`\n]*`", "", without_fenced_code(page))
    links = [link for link in re.findall(r"\]\(([^)\s]+)\)", prose) if not re.match(r"[a-z]+:", link)]
    parts = [(link, *urllib.parse.unquote(link).partition("#")) for link in links]
    return [(link, (page.parent / path).resolve() if path else page, anchor) for link, path, _, anchor in parts]


def broken_links(page):
    return [
        link
        for link, file, anchor in relative_links(page)
        if not file.exists() or (anchor and file.suffix == ".md" and anchor not in anchors(file))
    ]


def test_no_link_is_broken():
    listed = [name for name in source_files() if name.endswith(".md")]
    assert "README.md" in listed
    broken = [f"{name}: {link}" for name in listed for link in broken_links(ROOT / name)]
    assert not broken, "\n".join(broken)


def test_every_page_that_a_message_alert_or_script_names_exists():
    docs, named = ROOT / "deploy" / "docs", set()
    for name in source_files():
        if re.match(r"(actors|deploy|gateway|messages|storage)/", name) and not re.search(r"\.(md|png|gz|pb)$|/vendor/", name):
            text = (ROOT / name).read_text(errors="replace")
            if name.endswith((".cpp", ".hpp", ".js")):
                text = re.sub(r"//.*", "", text).replace('"', " ").replace(" ", " deploy/docs/")
            named |= {(name, *each) for each in re.findall(r"deploy/docs/([a-z][\w/-]*\.md)\b(?:#([\w-]+))?", text)}
    assert len(named) > 80
    assert [each for each in named if not (docs / each[1]).exists() or each[2] not in {"", *anchors(docs / each[1])}] == []


def test_the_index_leads_to_every_page_of_the_manual():
    docs = ROOT / "deploy" / "docs"
    linked = {file for index in docs.rglob("README.md") for _, file, _ in relative_links(index)}
    assert set(docs.rglob("*.md")) - linked <= {docs / "README.md"}


def test_missing_files_and_anchors_are_found(tmp_path):
    page = tmp_path / "a.md"
    page.write_text(
        "# A proxy's `auto_config`\n## Twice\n## Twice\n```sh\n# comment\n[code](none.md)\n```\n"
        "[ok](#a-proxys-auto_config) [`ok`](a.md#twice-1) [ok](https://example.com/x) `[code](none.md)`\n"
        "[bad](b.md) [bad](a.md#twice-2) [bad](#comment) ![bad](c.png)\n"
    )
    assert broken_links(page) == ["b.md", "a.md#twice-2", "#comment", "c.png"]
