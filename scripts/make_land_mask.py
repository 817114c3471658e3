"""Makes the land mask with which dela-tables checks coordinates.

    npm pack world-atlas@2.0.2
    python3 scripts/make_land_mask.py world-atlas-2.0.2.tgz node/tables/src/map/coordinates/land.zlib

The source is Natural Earth's land at 1:10 million (public domain, naturalearthdata.com), as
TopoJSON from Mike Bostock's npm package world-atlas (ISC licence).

The mask has one bit for each cell of 0.1 by 0.1 degrees, set if any part of the cell is land. Lakes
count as land. Rows run from south to north and cells from west to east, lowest bit first. The file
is that bitmap, compressed with zlib.
"""

import argparse
import json
import math
import tarfile
import zlib
from collections.abc import Iterator
from itertools import accumulate, pairwise
from pathlib import Path

CELLS_PER_DEGREE = 10
WIDTH = 360 * CELLS_PER_DEGREE
HEIGHT = 180 * CELLS_PER_DEGREE

# A position in cells, counted from 180 degrees west and from the South Pole.
Point = tuple[float, float]


def read_coast(package: Path) -> Iterator[tuple[Point, Point]]:
    """Yields the segments of all coastlines. One that crosses the date line ends off the grid."""
    with tarfile.open(package) as archive:
        member = archive.extractfile("package/land-10m.json")
        if member is None:
            raise SystemExit(f"error: {package} is not the package world-atlas")
        topology = json.load(member)
    scale, origin = topology["transform"]["scale"], topology["transform"]["translate"]
    for geometry in topology["objects"]["land"]["geometries"]:
        for index in (index for shape in geometry["arcs"] for ring in shape for index in ring):
            steps = topology["arcs"][index if index >= 0 else ~index]
            xs = (x * scale[0] + origin[0] + 180 for x in accumulate(step[0] for step in steps))
            ys = (y * scale[1] + origin[1] + 90 for y in accumulate(step[1] for step in steps))
            points = [(x * CELLS_PER_DEGREE, y * CELLS_PER_DEGREE) for x, y in zip(xs, ys)]
            for start, (x, y) in pairwise(points):
                yield start, (x - WIDTH * round((x - start[0]) / WIDTH), y)


def draw(coast: Iterator[tuple[Point, Point]]) -> bytearray:
    """Sets the cells that a coastline touches, and those whose centres are on land."""
    mask = bytearray(WIDTH * HEIGHT // 8)

    def mark(column: int, row: int) -> None:
        cell = row * WIDTH + column % WIDTH
        mask[cell // 8] |= 1 << cell % 8

    crossings: list[list[float]] = [[] for _ in range(WIDTH)]
    for (x0, y0), (x1, y1) in coast:
        steps = math.ceil(4 * max(abs(x1 - x0), abs(y1 - y0))) + 1
        for step in range(steps + 1):
            mark(math.floor(x0 + (x1 - x0) * step / steps), int(y0 + (y1 - y0) * step / steps))
        for column in range(math.ceil(min(x0, x1) - 0.5), math.ceil(max(x0, x1) - 0.5)):
            crossings[column % WIDTH].append(y0 + (y1 - y0) * (column + 0.5 - x0) / (x1 - x0))
    for column, found in enumerate(crossings):
        # The North Pole is at sea, so going south every other crossing leads onto land. The last
        # one has no partner, because Antarctica reaches the South Pole.
        edges = [*sorted(found, reverse=True), 0.0]
        for north, south in zip(edges[::2], edges[1::2]):
            for row in range(round(south), round(north)):
                mark(column, row)
    return mask


def main() -> None:
    parser = argparse.ArgumentParser(description="Make the land mask of dela-tables.")
    parser.add_argument("package", type=Path, help="the npm package world-atlas, as a .tgz file")
    parser.add_argument("output", type=Path, help="the file to write")
    arguments = parser.parse_args()
    arguments.output.write_bytes(zlib.compress(draw(read_coast(arguments.package)), 9))


if __name__ == "__main__":
    main()
