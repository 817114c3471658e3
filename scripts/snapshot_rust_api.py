"""Prints Rust code that compiles only while a commit's public Rust API still exists.

    python3 scripts/snapshot_rust_api.py COMMIT [OTHER] > testnet/tests/fixtures/COMMIT/rust-api.txt

Needs the packages tree-sitter and tree-sitter-rust. The commit is parsed, not built. Each line
checks one item: a path, an enum variant, the type of a field or constant, or a call with a
function's parameter and return types. testnet/tests/compatibility/rust_api.rs includes the lines.
Trait implementations are not listed, and a type that a test cannot name is left to inference.
Lines that the snapshot of the commit OTHER also has are left out. An item of an internal crate is
listed only at the paths where a released crate re-exports it, mostly in node/src/facade.rs.
Items with #[doc(hidden)] are left out, and so are the members of hidden types and modules.
"""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field

import tree_sitter_rust
from tree_sitter import Language, Node, Parser

RELEASED_CRATES = {
    "dela_protocol": "protocol",
    "dela_catalogue": "node/catalogue",
    "dela_tables": "node/tables",
    "dela_node": "node",
    "dela_cli": "cli",
    "dela_testnet": "testnet",
}
INTERNAL_CRATES = {
    f"dela_{name}": f"node/{name}"
    for name in ("os", "files", "store", "search", "p2p", "core", "http", "web")
} | {"dela_demo": "testnet/demo"}
# The folders that crates had in earlier releases.
FORMER_FOLDERS = {"dela_demo": "demo"}
# Other crates whose types the tests of dela-testnet can name.
NAMEABLE = {"std", "core", "anyhow", "clap", "serde", "serde_json", "tokio", "tokio_util"}
PRELUDE = re.compile(
    r"Option|Result|Vec|String|Box|Into|From|AsRef|Fn|FnMut|FnOnce|Iterator|IntoIterator|Future"
    r"|ExactSizeIterator|DoubleEndedIterator|Send|Sync|Sized|Clone|Copy|Default|Ord|Unpin"
    r"|usize|[A-Z]"
)
HIDDEN_TYPE = re.compile(r"#\[doc\(hidden\)\] (?:#\[[^\]]*\] )*pub (?:enum|struct) (\w+)")
TYPES = {"struct_item", "enum_item", "type_item", "trait_item"}
VALUES = {"function_item", "const_item", "static_item"}
PARSER = Parser(Language(tree_sitter_rust.language()))


class UnnameableError(Exception):
    """A type is private, or belongs to a crate that the tests do not depend on."""


@dataclass(eq=False)
class Item:
    """A module, type or value, at the place where it is defined."""

    name: str
    parent: Item | None
    node: Node | None
    is_public: bool
    is_module: bool = False
    children: list[Item] = field(default_factory=list)
    imports: list[tuple[str, list[str], bool]] = field(default_factory=list)
    impls: list[tuple[Item, Node]] = field(default_factory=list)
    public_path: str | None = None


def text(node: Node | None) -> str:
    return " ".join(node.text.decode().split()) if node and node.text else ""


def child_text(node: Node, name: str) -> str:
    return text(node.child_by_field_name(name))


def members(node: Node, name: str) -> list[Node]:
    """Returns the nodes in a body or parameter list, without comments and test-only items."""
    body = node.child_by_field_name(name) if name else node
    found, is_test = [], False
    for child in body.named_children if body else []:
        if child.type == "attribute_item":
            is_test |= bool(re.match(r"#\[cfg\((all\()?test\b", text(child)))
        elif not child.type.endswith("comment"):
            if not is_test:
                found.append(child)
            is_test = False
    return found


def has_attribute(node: Node, attribute: str) -> bool:
    before = node.prev_named_sibling
    if before is None or not before.type.endswith(("attribute_item", "comment")):
        return False
    return text(before) == attribute or has_attribute(before, attribute)


def is_hidden(node: Node) -> bool:
    return has_attribute(node, "#[doc(hidden)]")


def is_public(node: Node) -> bool:
    has_pub = any(c.type == "visibility_modifier" and text(c) == "pub" for c in node.children)
    return has_pub and not is_hidden(node)


def is_non_exhaustive(node: Node) -> bool:
    """Returns whether a program cannot list all fields or variants with the public API."""
    return has_attribute(node, "#[non_exhaustive]") or any(map(is_hidden, members(node, "body")))


def is_type_parameter(name: Node) -> bool:
    """Returns whether an item around `name` declares it as a type parameter."""
    outer = name.parent
    while outer:
        if any(child_text(one, "name") == text(name) for one in members(outer, "type_parameters")):
            return True
        outer = outer.parent
    return False


def imported(node: Node, prefix: list[str]) -> Iterator[tuple[str, list[str]]]:
    """Flattens a `use` tree into names and their paths."""
    path = child_text(node, "path").split("::")
    if node.type == "use_list":
        for child in members(node, ""):
            yield from imported(child, prefix)
    elif node.type == "scoped_use_list":
        for child in members(node, "list"):
            yield from imported(child, prefix + path)
    elif node.type == "use_as_clause":
        yield child_text(node, "alias"), prefix + path
    elif node.type == "use_wildcard":
        yield "*", prefix + text(node).split("::")[:-1]
    else:
        path = prefix if text(node) == "self" else prefix + text(node).split("::")
        yield path[-1], path


def expand(invocation: Node) -> str:
    """Returns the public items that the workspace's two item macros define."""
    source = re.sub(r"//.*", "", (invocation.text or b"").decode())
    if re.match(r"\w+!\(\s*(#\[.*\]\s*)*#\[doc\(hidden\)\]", source):
        return define_items(source).replace("pub ", "#[doc(hidden)] pub ", 1)
    return define_items(source)


def define_items(source: str) -> str:
    if found := re.match(r"identifier!\(\s*(?:#\[.*\]\s*)*(\w+),\s*(\d+)", source):
        name, size = found.groups()
        return (
            f"pub struct {name}([u8; {size}]); impl {name} {{ pub const BYTES: usize = 0;"
            f"pub fn from_bytes(bytes: [u8; {size}]) -> Self {{}}"
            f"pub fn as_bytes(&self) -> &[u8; {size}] {{}} pub fn short(&self) -> String {{}} }}"
        )
    if found := re.match(r"named!\(\s*(#\[.*\])?\s*(\w+)", source):
        attribute, name = found[1] or "", found[2]
        variants = ",".join(re.findall(r"(\w+) =>", source))
        return (
            f"{attribute} pub enum {name} {{ {variants} }}"
            f"impl {name} {{ pub const ALL: &[Self] = 0; }}"
        )
    return ""


class Workspace:
    """The library crates of one commit."""

    def __init__(self, commit: str) -> None:
        self.commit = commit
        self.crates: dict[str, Item] = {}
        self.impls: list[tuple[Item, Node]] = []
        self.files = self.git("ls-tree", "-r", "--name-only", commit).decode().splitlines()
        for name, folder in [*(RELEASED_CRATES | INTERNAL_CRATES).items(), *FORMER_FOLDERS.items()]:
            if f"{folder}/src/lib.rs" in self.files:
                self.crates[name] = Item(name, None, None, is_public=True, is_module=True)
                self.load(self.crates[name], self.parse(f"{folder}/src/lib.rs"), f"{folder}/src")
        for module, node in self.impls:
            for item in self.resolve(module, child_text(node, "type").split("<")[0].split("::")):
                if isinstance(item, Item) and not item.is_module and not is_hidden(node):
                    item.impls.append((module, node))
        released = [root for name, root in self.crates.items() if name in RELEASED_CRATES]
        self.paths = [path for root in released for path in self.exports(root, root.name)]
        for path, item in self.paths:
            item.public_path = item.public_path or path

    @staticmethod
    def git(*arguments: str) -> bytes:
        return subprocess.run(["git", *arguments], check=True, stdout=subprocess.PIPE).stdout

    def parse(self, path: str) -> Node:
        return PARSER.parse(self.git("show", f"{self.commit}:{path}")).root_node

    def load(self, module: Item, body: Node, folder: str) -> None:
        for node in members(body, ""):
            name = child_text(node, "name")
            if node.type == "mod_item":
                inner = Item(name, module, node, is_public(node), is_module=True)
                module.children.append(inner)
                file = f"{folder}/{name}.rs"
                # A private module may be elsewhere, by #[path]. Nothing public comes from one.
                if inner_body := node.child_by_field_name("body"):
                    self.load(inner, inner_body, f"{folder}/{name}")
                elif inner.is_public or file in self.files:
                    self.load(inner, self.parse(file), f"{folder}/{name}")
            elif node.type == "inner_attribute_item" and text(node) == "#![doc(hidden)]":
                module.is_public = False
            elif node.type in TYPES | VALUES:
                module.children.append(Item(name, module, node, is_public(node)))
            elif node.type == "use_declaration":
                tree = imported(node.child_by_field_name("argument") or node, [])
                module.imports += [(alias, path, is_public(node)) for alias, path in tree]
            elif node.type == "impl_item" and not node.child_by_field_name("trait"):
                self.impls.append((module, node))
            elif node.type == "macro_definition":
                # A hidden type that a macro defines is needed only to resolve its re-exports.
                for hidden in HIDDEN_TYPE.findall(text(node)):
                    module.children.append(Item(hidden, module, node, is_public=False))
            elif node.type in ("macro_invocation", "expression_statement"):
                self.load(module, PARSER.parse(expand(node).encode()).root_node, folder)

    def lookup(self, module: Item, name: str, depth: int) -> list[Item | str]:
        found: list[Item | str] = [item for item in module.children if item.name == name]
        for alias, path, _ in module.imports:
            # `pub use read::read` names a module and a function: do not follow it in circles.
            if alias == name and depth < 8:
                found += self.resolve(module, path, depth + 1)
            elif alias == "*" and depth < 2:
                found += self.resolve(module, [*path, name], depth + 1)
        return list(dict.fromkeys(found))

    def resolve(self, module: Item, path: list[str], depth: int = 0) -> list[Item | str]:
        """Returns the items that `path` names in `module`; those of other crates as paths."""
        if path[0] in NAMEABLE and len(path) > 1:
            return ["::".join(path)]
        root = module
        while root.parent:
            root = root.parent
        starts = {"crate": root, "self": module, "super": module.parent, **self.crates}
        start = starts.get(path[0])
        found: list[Item | str] = [start] if start else self.lookup(module, path[0], depth)
        if not found and len(path) > 1:
            return ["::".join(path)]
        for name in path[1:]:
            inner: list[Item | str] = []
            for outer in found:
                if isinstance(outer, str):
                    inner.append(f"{outer}::{name}")
                elif name == "super" and outer.parent:
                    inner.append(outer.parent)
                elif outer.is_module:
                    inner += self.lookup(outer, name, depth)
            found = inner
        return found

    def public_names(self, module: Item, prefix: str) -> list[tuple[str, Item]]:
        """Returns the public items that `module` defines or re-exports, with their names there."""
        named = [(item.name, item) for item in module.children if item.is_public]
        globbed: list[tuple[str, Item]] = []
        for alias, path, is_exported in module.imports:
            targets = self.resolve(module, path) if is_exported else []
            if is_exported and not any(isinstance(target, Item) for target in targets):
                sys.exit(f"error: cannot resolve the re-export {prefix}::{alias}")
            items = [target for target in targets if isinstance(target, Item)]
            if alias == "*":
                globbed += [pair for item in items for pair in self.public_names(item, prefix)]
            else:
                named += [(alias, item) for item in items if item.is_public]
        # An explicit name shadows the same name from a glob.
        explicit = {name for name, _ in named}
        named += [(name, item) for name, item in globbed if name not in explicit]
        return list(dict.fromkeys(named))

    def exports(self, module: Item, prefix: str) -> Iterator[tuple[str, Item]]:
        for name, item in sorted(self.public_names(module, prefix), key=lambda pair: pair[0]):
            yield f"{prefix}::{name}", item
            if item.is_module:
                yield from self.exports(item, f"{prefix}::{name}")


@dataclass
class Scope:
    """Rewrites types as they are written in a module, so that a test can name them."""

    workspace: Workspace
    module: Item
    self_type: str = ""
    self_bound: str = ""

    def name(self, written: str) -> str:
        if written == "Self":
            return self.self_type
        for target in self.workspace.resolve(self.module, written.split("::")):
            if isinstance(target, str):
                if target.split("::")[0] in NAMEABLE:
                    return target
                raise UnnameableError
            if target.node and not target.is_module and target.node.type != "function_item":
                if target.public_path:
                    return target.public_path
                raise UnnameableError
        if PRELUDE.fullmatch(written):
            return written
        raise UnnameableError

    def expand_alias(self, node: Node, *, infer: bool) -> str | None:
        """Returns the definition of a generic type if it is an alias without a public path."""
        for alias in self.workspace.resolve(self.module, child_text(node, "type").split("::")):
            if isinstance(alias, str) or alias.public_path or not alias.node or not alias.parent:
                continue
            names = [child_text(one, "name") for one in members(alias.node, "type_parameters")]
            given = members(node, "type_arguments")
            if alias.node.type == "type_item" and len(names) == len(given):
                arguments = {
                    name: self.rewrite(one, infer=infer) for name, one in zip(names, given)
                }
                scope = Scope(self.workspace, alias.parent)
                definition = scope.rewrite(alias.node.child_by_field_name("type"), infer=infer)
                return "".join(
                    arguments.get(part, part) for part in re.split(r"([\w':]+)", definition)
                )
        return None

    def rewrite(self, node: Node | None, *, infer: bool = False) -> str:
        """With `infer`, the parts that a `let` cannot name become `_`."""
        if node is None or node.type.endswith("comment"):
            return ""
        if infer and node.type in ("abstract_type", "bounded_type"):
            return "_"
        if node.type == "type_identifier" and is_type_parameter(node):
            return text(node)
        try:
            if node.type in ("type_identifier", "scoped_type_identifier", "scoped_identifier"):
                return self.name(text(node))
            if node.type == "identifier":
                return self.name(text(node))
            if node.type == "lifetime" or not node.children:
                return text(node)
            if node.type == "type_binding":
                value = self.rewrite(node.child_by_field_name("type"))
                return f"{child_text(node, 'name')} = {value}"
            if node.type == "generic_type":
                if expanded := self.expand_alias(node, infer=infer):
                    return expanded
                self.rewrite(node.child_by_field_name("type"))
            infer_inside = infer and node.type not in ("dynamic_type", "array_type")
            joined = " ".join(self.rewrite(c, infer=infer_inside) for c in node.children)
            return re.sub(r"(?<=[&(\[<]) | (?=[)\]<>,;(])", "", joined)
        except UnnameableError:
            if infer:
                return "_"
            raise

    def generics(self, *nodes: Node) -> str:
        lists = [members(node, "type_parameters") for node in nodes]
        parameters = [self.rewrite(one).split(" = ")[0] for some in lists for one in some]
        parameters += [self.self_bound] if self.self_bound else []
        parameters.sort(key=lambda parameter: not parameter.startswith("'"))
        return f"<{', '.join(parameters)}>" if parameters else ""

    def call(self, path: str, function: Node, *outer: Node) -> str:
        """Returns a function, without its name, that calls `function` with the released types."""
        parameters, arguments = [], []
        for name, parameter in zip("abcdefghijklmnop", members(function, "parameters")):
            try:
                if parameter.type == "self_parameter":
                    reference = text(parameter).removesuffix("self")
                    written = (reference if "&" in reference else "") + self.self_type
                else:
                    written = self.rewrite(parameter.child_by_field_name("type"))
                parameters.append(f"{name}: {written}")
                arguments.append(name)
            except UnnameableError:
                is_closure = child_text(parameter, "type").startswith("impl Fn")
                arguments.append("|_| any()" if is_closure else "any()")
        result = self.rewrite(function.child_by_field_name("return_type"), infer=True) or "()"
        generics = self.generics(*outer, function)
        bounds = [c for node in (*outer, function) for c in node.children]
        where = ",".join(
            self.rewrite(c).removeprefix("where").rstrip(",")
            for c in bounds
            if c.type == "where_clause"
        )
        is_async = any(c.type == "function_modifiers" and "async" in text(c) for c in bounds)
        call = f"{path}({', '.join(arguments)}){'.await' if is_async else ''}"
        return (
            f"{'async ' if is_async else ''}fn _NAME{generics}({', '.join(parameters)})"
            f"{' where' + where if where else ''} {{ let _: {result} = {call}; }}"
        )

    def value(self, path: str, node: Node, *outer: Node) -> str:
        if node.type.startswith("function"):
            try:
                return self.call(path, node, *outer)
            except UnnameableError:
                return f"// {path} has a bound that a test cannot name."
        written = self.rewrite(node.child_by_field_name("type"), infer=True)
        return f"fn _NAME{self.generics(*outer)}() {{ let _: {written} = {path}; }}"


def fields(scope: Scope, path: str, owner: Node, node: Node) -> Iterator[str]:
    """Yields a check for each public field of the struct or enum variant `node`."""
    is_visible = node.type == "enum_variant"
    index = 0
    for member in members(node, "body"):
        if member.type == "visibility_modifier":
            is_visible = text(member) == "pub" and not is_hidden(member)
            continue
        is_named = member.type == "field_declaration"
        name = child_text(member, "name") if is_named else str(index)
        written = member.child_by_field_name("type") if is_named else member
        if (is_visible and not is_hidden(member)) or is_public(member):
            yield (
                f"fn _NAME{scope.generics(owner)}(a: &{scope.self_type}) {{ "
                f"if let {path} {{ {name}: b, .. }} = a {{ "
                f"let _: &{scope.rewrite(written, infer=True)} = b; }} }}"
            )
        is_visible = node.type == "enum_variant"
        index += 1


def is_public_field(member: Node) -> bool:
    return member.type == "field_declaration" and is_public(member)


def all_fields(node: Node) -> str:
    """Returns a pattern that names every field of a struct or variant with named fields."""
    body = members(node, "body")
    if not body or is_non_exhaustive(node) or body[0].type != "field_declaration":
        return "{ .. }"
    return "{ " + ", ".join(f"{child_text(one, 'name')}: _" for one in body) + " }"


def type_checks(workspace: Workspace, path: str, item: Item) -> Iterator[str]:
    node, module = item.node, item.parent
    assert node and module
    names = [re.split(r"[: ]", text(one))[0] for one in members(node, "type_parameters")]
    scope = Scope(workspace, module, path + (f"<{', '.join(names)}>" if names else ""))
    if node.type == "struct_item":
        yield from fields(scope, path, node, node)
    # Programs build and match these types exhaustively, so a new field or variant breaks them.
    start = f"fn _NAME{scope.generics(node)}(a: &{scope.self_type})"
    body = members(node, "body")
    if body and not is_non_exhaustive(node):
        if node.type == "enum_item":
            variants = [f"{path}::{child_text(one, 'name')} {all_fields(one)}" for one in body]
            yield f"{start} {{ match a {{ {' => {} '.join(variants)} => {{}} }} }}"
        elif node.type == "struct_item" and all(is_public_field(one) for one in body):
            yield f"{start} {{ let {path} {all_fields(node)} = a; }}"
    for member in members(node, "body"):
        if is_hidden(member):
            continue
        name = f"{path}::{child_text(member, 'name')}"
        if node.type == "enum_item":
            yield f"use {name} as _;"
            yield from fields(scope, name, node, member)
        elif node.type == "trait_item" and member.type.startswith("function"):
            yield Scope(workspace, module, "Me", f"Me: {path}").call(name, member)
    for impl_module, impl in item.impls:
        scope = Scope(workspace, impl_module)
        scope.self_type = scope.rewrite(impl.child_by_field_name("type"))
        for member in members(impl, "body"):
            if member.type in VALUES and is_public(member):
                name = f"<{scope.self_type}>::{child_text(member, 'name')}"
                yield scope.value(name, member, impl)


def checks(workspace: Workspace) -> Iterator[str]:
    for path, item in workspace.paths:
        yield f"use {path} as _;"
        if item.is_module or path != item.public_path or not item.node or not item.parent:
            continue
        if item.node.type in VALUES:
            yield Scope(workspace, item.parent).value(path, item.node)
        else:
            yield from type_checks(workspace, path, item)


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    commit = sys.argv[1]
    covered = {line for other in sys.argv[2:] for line in checks(Workspace(other))}
    lines = dict.fromkeys(line for line in checks(Workspace(commit)) if line not in covered)
    print(f"// The public Rust API of {commit}, written by scripts/snapshot_rust_api.py.")
    for number, line in enumerate(lines):
        print(line.replace("fn _NAME", f"fn _{number}"))


if __name__ == "__main__":
    main()
