"""Draws a grid of bar charts as SVG."""

import dataclasses
import html
import statistics

import report

# In pixels.
MARGIN, LINE, BAR_HEIGHT = 16, 20, 14
PANEL_WIDTH, LABEL_WIDTH, BAR_WIDTH_MAX = 430, 124, 220
WIDTH = 2 * (MARGIN + PANEL_WIDTH)
COLORS = {"Catamaran": "#0b6bcb", "floor": "#c9ced6"}
PEER_COLOR = "#7b8594"


@dataclasses.dataclass(frozen=True)
class Panel:
    title: str
    unit: str
    runs: dict[str, list[float]]  # by the label of a bar, which shows their median. A line shows their range


def text(x: float, y: float, content: str, attributes: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}"{attributes}>{html.escape(content)}</text>'


def elements_of(panel: Panel, x: int, y: int) -> list[str]:
    """Each panel has its own linear scale, which starts at zero."""
    scale = BAR_WIDTH_MAX / (max(map(max, panel.runs.values())) or 1)
    elements = [text(x, y, panel.title, ' font-weight="bold"'), text(x, y + LINE - 3, panel.unit, ' fill="#57606a"')]
    for line, (label, runs) in enumerate(panel.runs.items(), 2):
        median, left, base = statistics.median(runs), x + LABEL_WIDTH, y + line * LINE
        top, right = base + 2 - BAR_HEIGHT, left + max(runs) * scale
        elements += [text(x, base, label), text(right + 6, base, report.shown(median)),
                     f'<rect x="{left}" y="{top}" width="{median * scale:.1f}" height="{BAR_HEIGHT}" '
                     f'fill="{COLORS.get(label.partition(",")[0], PEER_COLOR)}"/>',
                     f'<path d="M{left + min(runs) * scale:.1f} {top + BAR_HEIGHT / 2}H{right:.1f}" stroke="black"/>']
    return elements


def draw(rows: list[list[Panel]], captions: list[str]) -> str:
    """A row has one or two panels. The white background keeps the chart legible on a dark page."""
    elements, y = [], MARGIN + BAR_HEIGHT
    for row in rows:
        for column, panel in enumerate(row):
            elements += elements_of(panel, MARGIN + column * PANEL_WIDTH, y)
        y += (len(row[0].runs) + 3) * LINE
    for caption in captions:
        elements.append(text(MARGIN, y, caption, ' font-size="11"'))
        y += LINE
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{y}" viewBox="0 0 {WIDTH} {y}" '
                      'font-family="sans-serif" font-size="13" role="img">',
                      "<title>Throughput, CPU time and latency of replicated writes</title>",
                      '<rect width="100%" height="100%" fill="white"/>', *elements, "</svg>\n"])
