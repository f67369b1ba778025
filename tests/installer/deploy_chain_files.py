"""deploy reads a rollup config or a genesis as the clients do, or refuses it."""
import json

import pytest

from deploying.chain_files import GENESIS, ROLLUP, Config, Contents, parse
from deploying.syntax import Failure

AT = 1_800_000_000
ROLLUP_TEXT = json.dumps({"genesis": {"l2": {"hash": "0xAA", "number": 0}, "l2_time": 1700}, "block_time": 2,
                          "l2_chain_id": 901, "delta_time": 0, "jovian_time": AT, "karst_time": None}, indent=1)
ACCOUNTS = {f"{n:040x}": {"balance": "0x1", "storage": {"0x1": "0x2"}} for n in range(100)}
MEMBERS = {"config": {"chainId": 901, "jovianTime": AT, "optimism": {}}, "timestamp": "0x6a4", "alloc": ACCOUNTS}
GENESIS_TEXT = json.dumps(MEMBERS)
OF_GENESIS = Config(False, 901, {"jovian": AT}, start=(0, 1700))


def read(text, kind=""):
    return parse("file", Contents(text.encode()), kind)


@pytest.mark.smoke
def test_valid_files():
    for text in (ROLLUP_TEXT, "\r\n " + ROLLUP_TEXT.replace("\n", "\r\n"), ROLLUP_TEXT.replace("jov", "\\u006aov")):
        assert read(text) == read(text, ROLLUP) == Config(True, 901, {"jovian": AT, "delta": 0}, "0xaa", (0, 1700))
    for timestamp in ('"0x6a4"', '"0X6A4"', '"01700"', "1700"):
        assert read(GENESIS_TEXT.replace('"0x6a4"', timestamp)) == OF_GENESIS
    for other in ('{"config": {"chainId": 1, "pragueTime": 0}}', '{"dependencies": {}}', "5e" * 32, "{{ template }}"):
        assert read(other) is None


@pytest.mark.parametrize("kind, old, new, words", [
    *((kind, str(AT), spelling, "whole decimal number") for kind in (ROLLUP, GENESIS)
      for spelling in (f'"{AT}"', f'"{AT:#x}"', f"{AT}.0", "1.8e9", "-1", "true", '""', str(2 ** 64))),
    *((kind, "901", spelling, "whole decimal number") for kind in (ROLLUP, GENESIS)
      for spelling in ('"0x385"', '"901"')),
    (ROLLUP, str(AT), hex(AT), "not valid JSON"), (GENESIS, str(AT), f"{AT},", "not valid JSON"),
    (GENESIS, "{", "// mainnet\n{", "not valid JSON"),
    (ROLLUP, "{", "\ufeff{", "byte order mark"), (ROLLUP, "karst_time", "jovian_time", "jovian_time twice"),
    (ROLLUP, "jovian_time", "Jovian_Time", "spelled jovian_time"), (ROLLUP, "jovian_time", "jovianTime", "spelled"),
    (GENESIS, "jovianTime", "jovian_time", "spelled jovianTime"), (GENESIS, "chainId", "chainID", "spelled chainId"),
    (ROLLUP, '"l2_time"', '"isthmus_time"', "no effect inside genesis"),
    (ROLLUP, '"delta_time"', '"lagoon_time": 5, "interop_time"', "another name"),
    (GENESIS, '"timestamp"', '"karstTime"', "move it directly into config"),
    (GENESIS, '"0x6a4"', '"soon"', "timestamp is")])
def test_what_the_clients_reject_or_misread_is_refused(kind, old, new, words):
    text = (ROLLUP_TEXT if kind == ROLLUP else GENESIS_TEXT).replace(old, new, 1)
    for known_kind in (kind, ""):
        with pytest.raises(Failure, match=words):
            read(text, known_kind)


@pytest.mark.parametrize("order", ["config timestamp alloc", "alloc config timestamp", "config alloc timestamp"])
@pytest.mark.parametrize("indent", [None, 2])
def test_the_ends_of_a_large_genesis_are_enough(order, indent):
    data = json.dumps({key: MEMBERS[key] for key in order.split()}, indent=indent).encode()
    for size in range(300, 500):
        assert parse("file", Contents(data[:size], data[-size:]), GENESIS) == OF_GENESIS
        with pytest.raises(Failure):  # The copy has stopped early.
            parse("file", Contents(data[:400], data[-size - 400:-size]), GENESIS)
