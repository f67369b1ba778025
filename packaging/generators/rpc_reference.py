"""Renders docs/reference/rpc.md, and rpcd/methods/openrpc.json for rpc.discover, from the table of methods and their
descriptions. Fails if a method or route lacks its description, or if that does not fit the code."""
import dataclasses
import json
import pathlib
import re
import tomllib
from collections.abc import Iterable, Iterator
from typing import Any

from .files import Files, InputError

Json = dict[str, Any]

TABLE = "rpcd/rpc/method_table.h"
DESCRIPTIONS = "rpcd/methods/descriptions.toml"
ROUTERS = ("rpcd/http/routes.c", "rpcd/methods/commit_calls.h",
           "rpcd/status_page/status_page.c", "rpcd/status_page/event_stream.h")
SOURCES = ("rpcd", "supervisor", "consensus", "shared")
PARAM_TYPES = {"s": "string", "b": "boolean", "u": "integer", "e": "object", "j": "any"}
PLAIN_TYPES = ("string", "integer", "boolean", "null", "object")
SERVER_ERROR = -32000
ROW = re.compile(r'X\(\w+,[\s\\]*"([^"]+)",[\s\\]*"([^"]*)",[\s\\]*KIND_(\w+),[\s\\]*(\w+),')


@dataclasses.dataclass
class Method:
    """A row of the table."""
    name: str
    signature: str
    kind: str
    token: str

    @property
    def is_leader_only(self) -> bool:
        return self.kind == "LEADER" or (self.kind == "PROXY" and self.token == "read")

    def params(self, about: Json) -> Iterator[tuple[str, str, str, bool]]:
        """Name, type, meaning, and whether it is required."""
        required = len(self.signature.partition("?")[0])
        for i, (letter, (name, meaning)) in enumerate(zip(self.signature.replace("?", ""), about.get("params", []))):
            yield name, PARAM_TYPES[letter], meaning, i < required


def read_methods(root: pathlib.Path) -> dict[str, Method]:
    text = (root / TABLE).read_text(encoding="utf-8")
    methods = {name: Method(name, signature, kind, token.lower()) for name, signature, kind, token in ROW.findall(text)}
    if len(methods) != len(re.findall(r"^ +X\(", text, re.M)):
        raise InputError(f"cannot read every row of {TABLE}")
    return methods


def result_of(about: Json) -> list[str]:
    return list(about.get("result", ["null", ""]))


def code_of(error: list[Any]) -> int:
    return int(error[2]) if len(error) > 2 else SERVER_ERROR


# ---- checks ----

def check_method(method: Method, about: Json, source: Json) -> Iterator[str]:
    missing = [key for key in ("group", "about", "example") if not about.get(key)]
    if missing:
        yield f"lacks {' and '.join(missing)}"
        return
    if about["group"] not in source["groups"]:
        yield f"is in the unknown group {about['group']}"
    if about.get("errors_as", method.name) not in source["methods"]:
        yield f"has the errors of the unknown method {about['errors_as']}"
    described, most = len(about.get("params", [])), len(method.signature.replace("?", ""))
    if described != most:
        yield f"describes {described} parameters, but its signature \"{method.signature}\" has {most}"
    values = json.loads(about["example"][0])
    classes = {"s": str, "b": bool, "u": int, "e": dict}
    is_typed = all(value is None or type(value) is classes.get(letter, type(value))
                   for letter, value in zip(method.signature.replace("?", ""), values))
    if not is_typed or not len(method.signature.partition("?")[0]) <= len(values) <= most:
        yield f"has an example that does not fit its signature \"{method.signature}\""


def check_routes(root: pathlib.Path, routes: Json) -> Iterator[str]:
    code = "".join((root / name).read_text(encoding="utf-8") for name in ROUTERS)
    served = {path.rstrip("/") or "/" for path in re.findall(r'"(/[\w./-]*)"', code)}
    described = {name.split()[1] for name, route in routes.items() if "port" not in route}
    described |= {path for route in routes.values() for path in re.findall(r"`(/[\w./-]+)`", route["about"])}
    yield from (f"the route {path} has no description" for path in sorted(served - described))
    yield from (f"the route {path} is described, but not served" for path in sorted(described - served))


def check_messages(root: pathlib.Path, errors: Iterable[list[Any]]) -> Iterator[str]:
    """A message may be split over several lines of C."""
    files = (path for folder in SOURCES for path in (root / folder).rglob("*.[ch]"))
    code = re.sub(r'"[\s\\]*"', "", "".join(path.read_text(encoding="utf-8") for path in files))
    for message, *_ in errors:
        if any(part.strip() not in code for part in message.split("…")):
            yield f"no source has the error {message!r}"


def check(root: pathlib.Path, methods: dict[str, Method], source: Json) -> Iterator[str]:
    described = source["methods"]
    yield from (f"{name} has no description" for name in methods if name not in described)
    for name, about in described.items():
        found = check_method(methods[name], about, source) if name in methods else [f"is not in {TABLE}"]
        yield from (f"{name} {problem}" for problem in found)
    types = [result_of(about)[0] for about in described.values()]
    types += (kind for fields in source["types"].values() for kind, _ in fields.values())
    known = {*PLAIN_TYPES, "any", *source["types"]}
    yield from (f"there is no type {kind}" for kind in types if kind.strip("[]?") not in known)
    yield from (f"page_errors has {name}, which is no method" for name in source["page_errors"]["methods"]
                if name not in methods)
    for name, fields in source["page_fields"].items():
        yield from (f"page_fields has {name}.{field}, which is not described"
                    for field in fields if field not in source["types"].get(name, {}))
    yield from check_routes(root, source["routes"])
    errors = [error for about in (source, *described.values()) for error in about.get("errors", [])]
    yield from check_messages(root, [*errors, source["leader_error"], source["proxy_error"]])


# ---- OpenRPC ----

def without_links(text: str) -> str:
    """They lead to files that a caller does not have."""
    return re.sub(r"\[([^]]+)\]\([^)]+\)", r"\1", text)


def summary_of(about: Json) -> str:
    return without_links(about["about"]).split(". ")[0].rstrip(".") + "."


def described(value: Json, meaning: str) -> Json:
    return {**value, "description": without_links(meaning)} if meaning else value


def schema(kind: str) -> Json:
    if kind.endswith("?"):
        return {"oneOf": [schema(kind[:-1]), {"type": "null"}]}
    if kind.startswith("["):
        return {"type": "array", "items": schema(kind[1:-1])}
    if kind in PLAIN_TYPES:
        return {"type": kind}
    return {} if kind == "any" else {"$ref": f"#/components/schemas/{kind}"}


def type_schema(fields: Json) -> Json:
    properties = {}
    for name, (kind, meaning) in fields.items():
        value = schema(kind)
        # JSON Schema ignores what stands beside a reference.
        properties[name] = described({"allOf": [value]} if meaning and "$ref" in value else value, meaning)
    return {"type": "object", "required": list(fields), "properties": properties}


def openrpc_errors(method: Method, source: Json) -> list[Json]:
    """OpenRPC allows one error for each code, and most of ours share theirs. So `data` lists them."""
    about = source["methods"][method.name]
    is_refused = method.is_leader_only and not about.get("quiet_follower")
    errors = [source["leader_error" if method.kind == "LEADER" else "proxy_error"]] if is_refused else []
    errors += about.get("errors", []) + source["methods"].get(about.get("errors_as"), {}).get("errors", [])
    by_code: dict[int, list[Json]] = {}
    for error in errors:
        by_code.setdefault(code_of(error), []).append({"message": error[0], "cause": without_links(error[1])})
    return [{"code": code, "message": cases[0]["message"], "data": cases} for code, cases in by_code.items()]


def openrpc_method(method: Method, source: Json) -> Json:
    about = source["methods"][method.name]
    params = [described({"name": name, "required": required, "schema": schema(kind)}, meaning)
              for name, kind, meaning, required in method.params(about)]
    for param in params:
        if not param["required"] and param["schema"]:
            param["schema"] = {"oneOf": [param["schema"], {"type": "null"}]}
    kind, meaning = result_of(about)
    values, answer = map(json.loads, about["example"])
    example = {"name": "example", "params": [{"name": p["name"], "value": v} for p, v in zip(params, values)],
               "result": {"name": "result", "value": answer}}
    return {"name": method.name, "summary": summary_of(about), "description": without_links(about["about"]),
            "tags": [{"name": source["groups"][about["group"]][0]}], "paramStructure": "by-position", "params": params,
            "result": described({"name": "result", "schema": schema(kind)}, meaning),
            "errors": openrpc_errors(method, source), "examples": [example],
            "x-token": method.token, "x-leader-only": method.is_leader_only}


def openrpc(methods: dict[str, Method], source: Json) -> str:
    """discover.c adds the versions. It expects the name to be the first member of a method."""
    def compact(value: Any) -> str:
        return json.dumps(value, ensure_ascii=False, separators=(",", ":"))

    listed = ",\n".join(compact(openrpc_method(method, source)) for method in methods.values())
    types = ",\n".join(f'"{name}":{compact(type_schema(fields))}' for name, fields in source["types"].items())
    return f'{{"methods":[\n{listed}\n],"components":{{"schemas":{{\n{types}\n}}}}}}\n'


# ---- the page ----

def table(head: Iterable[str], rows: Iterable[Iterable[object]]) -> str:
    names = list(head)
    lines = ["| " + " | ".join(map(str, row)) + " |" for row in (names, *rows)]
    return "\n".join([lines[0], "|---" * len(names) + "|", *lines[1:]])


def type_text(kind: str) -> str:
    if kind.endswith("?"):
        return f"{type_text(kind[:-1])} or null"
    if kind.startswith("["):
        return f"list of {type_text(kind[1:-1])}"
    return f"[{kind}](#{kind.lower()})" if kind[0].isupper() else kind


def link(name: str) -> str:
    return f"[`{name}`](#{re.sub(r'[^a-z0-9_ -]', '', name.lower()).replace(' ', '-')})"


def errors_table(errors: list[list[Any]]) -> str:
    if all(code_of(error) == -32000 for error in errors):
        return table(("error", "cause"), ((f"`{error[0]}`", error[1]) for error in errors))
    return table(("code", "message", "cause"), ((code_of(error), f"`{error[0]}`", error[1]) for error in errors))


def method_section(method: Method, about: Json, shows_errors: bool) -> Iterator[str]:
    yield f"### {method.name}"
    yield about["about"]
    facts = [f"Token: `{method.token}`." + (" Leader only." if method.is_leader_only else "")
             + (f" Command: `conductorctl {about['command']}`." if "command" in about else "")]
    facts += (f"`{name}` ({kind}{'' if required else ', optional'}): {meaning}."
              for name, kind, meaning, required in method.params(about))
    kind, meaning = result_of(about)
    if kind != "null" or meaning:
        facts.append(f"Result: {type_text(kind)}{'; ' if meaning else ''}{meaning}.")
    if shows_errors and "errors_as" in about:
        facts.append(f"Errors: those of {link(about['errors_as'])}{', and these' if 'errors' in about else ''}.")
    yield "\n".join(f"* {fact}" for fact in facts)
    if shows_errors and "errors" in about:
        yield errors_table(about["errors"])
    values, answer = about["example"]
    if kind.rstrip("?") in ("object", "any"):  # For other results, the types say all that an example would.
        yield f"```\n→ {method.name} {values}\n← {answer}\n```"


def route_section(name: str, route: Json) -> Iterator[str]:
    yield f"### {name}"
    yield f"{route['about']} Token: {route['token']}."
    if len(route["answers"]) > 1:
        yield table(("status", "meaning"), route["answers"])
    arguments, answer = route["example"]
    if not arguments:
        return
    user = "" if route["token"] == "none" else "any:TOKEN@"
    url = f"http://{user}HOST:{route.get('port', 8547)}{name.split()[1]}"
    command = " ".join(filter(None, ["curl", arguments, url]))
    yield "\n".join(filter(None, ["```", f"$ {command}", answer, "```"]))


def page_types(source: Json) -> Json:
    """The types of the page, with the fields that it shows. A type that only omitted fields have is left out."""
    types = source["types"]
    shown = {name: {field: fields[field] for field in source["page_fields"].get(name, fields)}
             for name, fields in types.items()}
    nested = {kind.strip("[]?") for fields in types.values() for kind, _ in fields.values()}
    pending = [result_of(about)[0].strip("[]?") for about in source["methods"].values()] + list(types.keys() - nested)
    reached = set()
    while pending:
        name = pending.pop()
        if name in types and name not in reached:
            reached.add(name)
            pending += (kind.strip("[]?") for kind, _ in shown[name].values())
    return {name: fields for name, fields in shown.items() if name in reached}


def page_parts(methods: dict[str, Method], source: Json) -> Iterator[str]:
    groups = {key: [name for name, about in source["methods"].items() if about["group"] == key]
              for key in source["groups"]}
    yield f"# RPC\n\n<!-- Written by packaging/generate. Change {DESCRIPTIONS} instead. -->"
    yield source["introduction"].strip()
    yield table(("topic", "methods"),
                ((source["groups"][key][0], ", ".join(map(link, names))) for key, names in groups.items()))
    yield ("A method without a stated result returns null, and an error without a stated code has -32000. "
           "`rpc.discover` has an example and the errors of each method. "
           "The HTTP [routes](#routes) and the result [types](#types) are described after the methods.")
    yield "## Errors"
    yield ("Any method can time out or return these errors. A method lists further ones here only if a caller must "
           "read their messages. In messages and examples, … marks omitted text.")
    yield errors_table([*source["errors"], source["leader_error"], source["proxy_error"]])
    yield "### Reason codes"
    yield source["reason_codes"].strip()
    for key, (title, text) in source["groups"].items():
        yield f"## {title}\n\n{text}".strip()
        for name in groups[key]:
            yield from method_section(methods[name], source["methods"][name], name in source["page_errors"]["methods"])
    yield "## Routes"
    for name, route in source["routes"].items():
        yield from route_section(name, route)
    yield ("## Types\n\nThese are the fields that scripts usually need. `conductorctl call rpc.discover` describes "
           "every field. A later release may add fields and enumerated values.")
    for name, fields in page_types(source).items():
        yield f"### {name}"
        if name in source["page_fields"]:
            yield "`rpc.discover` describes the other fields of this type."
        yield table(("field", "type", "meaning"),
                    ((f"`{field}`", type_text(kind), meaning) for field, (kind, meaning) in fields.items()))


def generate(root: pathlib.Path) -> Files:
    methods = read_methods(root)
    source = tomllib.loads((root / DESCRIPTIONS).read_text(encoding="utf-8"))
    if problems := [f"{DESCRIPTIONS}: {problem}" for problem in check(root, methods, source)]:
        raise InputError("\n".join(problems))
    return {"docs/reference/rpc.md": "\n\n".join(page_parts(methods, source)),
            "rpcd/methods/openrpc.json": openrpc(methods, source)}
