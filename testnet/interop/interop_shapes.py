"""Checks that real catalogues leave a node as DCAT-AP wants them.

Each file is imported into a node of its own; what that node exports in the
profile dcat-ap must conform to the shapes that the EU publishes, by pySHACL.
"""

import sys

from rdflib import Graph

from interop_corpus import Node


def exported(dela: str, delad: str, file: str) -> Graph:
    """What a node that has just this file says in the profile dcat-ap."""
    node = Node(dela, delad)
    try:
        done = node.run("import", file)
        if done.returncode != 0:
            sys.exit(f"interop: {file} is refused:\n{done.stderr}")
        done = node.run("export", "--profile", "dcat-ap", "--format", "n-triples")
        if done.returncode != 0:
            sys.exit(f"interop: {file} cannot be exported:\n{done.stderr}")
        return Graph().parse(data=done.stdout, format="nt")
    finally:
        node.close()
