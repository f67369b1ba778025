"""Reads the option --shard K/N of the test commands."""
import argparse
import re


def parse_shard(text):
    """Neighbouring tests take about equally long, so a shard has every Nth test."""
    found = re.fullmatch(r"(\d+)/(\d+)", text)
    if not found:
        raise argparse.ArgumentTypeError(f"'{text}' is not K/N, such as 2/3")
    part, count = int(found[1]), int(found[2])
    if not 1 <= part <= count:
        raise argparse.ArgumentTypeError(f"there is no part {part} of {count}")
    return slice(part - 1, None, count)
