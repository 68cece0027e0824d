"""Makes MkDocs build a site of pages that are written for GitHub, and that link to any file of the repository."""

import html
import itertools
import json
import logging
import pathlib
import posixpath
import re
import shutil
from collections.abc import Iterator
from typing import Any

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel
from mkdocs.structure.pages import Page

ROOT = pathlib.Path(__file__).resolve().parents[2]
LINK = re.compile(r"(?<=\]\()(?!\w+:)[^)#\s]+(?=[)#])")
FENCE = re.compile(r" *(`{3,})(\w*)")
ITEM = re.compile(r"(-|\d+\.) +")
STRAY_SPACE = re.compile(r" (?=[.,:;)]+( |$))|(?<=\() ")  # The search plugin puts one around each link and code.
TABLE = re.compile(r"<table>.*?</table>", re.DOTALL)
PLAIN_BLOCK = re.compile(r"<pre>(?=<span></span><code>([^<]*)</code>)")  # without a language to highlight
PICTURES = (".png", ".svg")
SHORT_CELL_CHARACTERS = 50
DIAGRAM_COLUMNS_MAX = 84  # A wider one would be too small to read on a phone, so it scrolls.
# The search shows their pages after the others.
MINOR_PAGES = ("CHANGELOG.md", "docs/reference/commands.md")
MINOR_SECTION = "Internals"

log = logging.getLogger("mkdocs.hooks.catamaran")


def pages_of(navigation: Any) -> Iterator[str]:
    if isinstance(navigation, str):
        yield navigation
        return
    for entry in navigation.values() if isinstance(navigation, dict) else navigation:
        yield from pages_of(entry)


def target_of(page: str, link: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), link))


def page_for_folder(page: str, link: str) -> str:
    """The link, which leads to the folder's README if it names a folder."""
    return posixpath.join(link, "README.md") if (ROOT / target_of(page, link)).is_dir() else link


def file_for(path: str, config: MkDocsConfig) -> File | None:
    source = ROOT / path
    if source.is_file():
        # A browser shows a text file, and would download a source file.
        destination = None if path.endswith((".md", *PICTURES)) else f"{path}.txt"
        return File(path, str(ROOT), config.site_dir, use_directory_urls=False, dest_uri=destination)
    if source.name == "README.md" and source.parent.is_dir():
        names = sorted(each.name for each in source.parent.iterdir() if each.is_file())
        listing = "".join(f"- [{name}]({name})\n" for name in names)
        return File.generated(config, path, content=f"# {posixpath.dirname(path)}\n\n{listing}")
    return None  # MkDocs reports the link


def github_slug(heading: str, separator: str) -> str:
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", separator)


def for_python_markdown(text: str) -> Iterator[str]:
    """The lines of a page, without what only GitHub understands.

    Python-Markdown takes no words after a fence's language. It needs four spaces for each level of a list, and an empty
    line before a list and after an item with several blocks. Otherwise it ends a list early, or sees none.
    """
    columns: list[int] = []  # where the text of each open item begins
    fence, fence_column = "", 0
    is_in_first_block = False  # of an item
    previous = ""
    for line in text.splitlines():
        content = line.lstrip(" ")
        column = len(line) - len(content)
        if fence:
            yield "    " * len(columns) + line[fence_column:]
            fence = "" if content == fence else fence
            continue
        item, opening = ITEM.match(content), FENCE.match(content)
        depth = len(columns)
        if content and (item or opening or not previous):
            columns = [each for each in columns if each <= column]
        if previous and item and not (is_in_first_block and len(columns) == depth - 1):
            yield ""
        if opening:
            fence, fence_column, content = opening[1], column, opening[1] + opening[2]
        continues_item = is_in_first_block and content and not item and not opening
        yield "    " * (len(columns) - bool(continues_item)) + content if content else ""
        if item:
            columns.append(column + item.end())
        is_in_first_block = bool(item or continues_item)
        previous = content


def on_config(config: MkDocsConfig) -> None:
    config.mdx_configs["toc"]["slugify"] = github_slug


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """The theme, the pages of the navigation, and all that they link to. Each has its path in the repository."""
    listed = set(pages_of(config.nav))
    for page in files.documentation_pages():
        if f"docs/{page.src_uri}" not in listed:
            log.warning("docs/%s isn't in the navigation. Add it to mkdocs.yml.", page.src_uri)
    found = {file.src_uri: file for file in files if file.src_dir != config.docs_dir}
    found["icon.svg"] = File("icon.svg", str(ROOT / "console"), config.site_dir, use_directory_urls=False)
    waiting = sorted(listed)
    while waiting:
        path = waiting.pop()
        if path in found or (file := file_for(path, config)) is None:
            continue
        found[path] = file
        file.inclusion = InclusionLevel.INCLUDED if path in listed else InclusionLevel.NOT_IN_NAV
        if file.is_documentation_page():
            waiting += (target_of(path, page_for_folder(path, link)) for link in LINK.findall(file.content_string))
    return Files(found.values())


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    linked = LINK.sub(lambda link: page_for_folder(page.file.src_uri, link[0]), markdown)
    return "\n".join(for_python_markdown(linked))


def text_of(markup: str) -> str:
    return html.unescape(re.sub(r"<[^>]*>", "", markup))


def table_for_phones(table: re.Match[str]) -> str:
    """A table with sentences gets its headings into each cell, so that a phone can show each row as a card.

    A table with figures stays a grid, since it's read by comparing its rows.
    """
    headings = [text_of(heading) for heading in re.findall(r"<th\b[^>]*>(.*?)</th>", table[0])]
    cells = [text_of(cell) for cell in re.findall(r"<td\b[^>]*>(.*?)</td>", table[0])]
    if "text-align: right" in table[0] or all(len(cell) <= SHORT_CELL_CHARACTERS for cell in cells):
        return f'<div class="table" tabindex="0">{table[0]}</div>'
    labels = itertools.cycle(headings)
    labeled = re.sub(r"<td\b", lambda _: f'<td data-label="{html.escape(next(labels))}"', table[0])
    return f'<div class="table cards" tabindex="0">{labeled}</div>'


def diagram_for_phones(block: re.Match[str]) -> str:
    """Tells the style how wide a diagram is, so that it can shrink to fit."""
    columns = max(map(len, html.unescape(block[1]).splitlines()), default=0)
    is_diagram = 0 < columns <= DIAGRAM_COLUMNS_MAX
    return f'<pre class="diagram" style="--columns: {columns}" tabindex="0">' if is_diagram else block[0]


def on_page_content(markup: str, **_: object) -> str:
    """Fits tables and diagrams to a phone. What is still too wide scrolls by itself, also by the keyboard."""
    markup = PLAIN_BLOCK.sub(diagram_for_phones, TABLE.sub(table_for_phones, markup))
    return markup.replace("<pre>", '<pre tabindex="0">')


def on_post_build(config: MkDocsConfig) -> None:
    """Turns the search plugin's index into a script, since a page from the disk can't fetch JSON."""
    is_minor = {}
    for section in config.nav or []:
        for path in pages_of(section):
            url = File(path, None, config.site_dir, use_directory_urls=False).url
            is_minor[url] = MINOR_SECTION in section or path in MINOR_PAGES
    site = pathlib.Path(config.site_dir)
    entries = json.loads((site / "search/search_index.json").read_text(encoding="utf-8"))["docs"]
    titles = {entry["location"]: entry["title"] for entry in entries}
    sections = [{"url": entry["location"], "page": titles[url], "title": entry["title"],
                 "text": STRAY_SPACE.sub("", entry["text"]), "isMinor": is_minor[url]}
                for entry in entries if (url := entry["location"].partition("#")[0]) in is_minor
                if url != entry["location"]]
    (site / "sections.js").write_text(f"window.sections = {json.dumps(sections)};\n", encoding="utf-8")
    shutil.rmtree(site / "search")
    for name in ("sitemap.xml", "sitemap.xml.gz"):  # They are empty, since the site has no address.
        (site / name).unlink(missing_ok=True)
