"""A pytest plugin that ends each line of progress at once, so that tests/run can read it from a pipe.

With xdist, pytest would end the line about a test's start or result only when it has something else to print.
"""
import pytest


class WholeLines:
    def __init__(self, terminal):
        self.terminal = terminal

    @pytest.hookimpl(trylast=True)
    def pytest_runtest_logstart(self):
        self.terminal.ensure_newline()

    @pytest.hookimpl(trylast=True)
    def pytest_runtest_logreport(self):
        self.terminal.ensure_newline()


def pytest_sessionstart(session):
    plugins = session.config.pluginmanager
    if plugins.has_plugin("dsession") and session.config.getoption("verbose") > 0:
        plugins.register(WholeLines(plugins.get_plugin("terminalreporter")))
