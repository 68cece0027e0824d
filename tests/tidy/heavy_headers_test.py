#!/usr/bin/env python3
"""What heavy_headers.py finds."""

import unittest

from heavy_headers import findings

HEAVY = {r"asio/.*": ["net"]}


class HeavyHeadersTest(unittest.TestCase):
    def test_a_header_in_its_place_can_reach_it(self):
        self.assertEqual(list(findings({"net/a.h": ["net/b.h"], "net/b.h": ["net/a.h", "asio/tcp.hpp"]}, HEAVY)), [])

    def test_names_the_chain_from_a_header_elsewhere(self):
        includes = {"front/a.h": ["vector", "net/b.h"], "net/b.h": ["asio/tcp.hpp"]}
        self.assertEqual(list(findings(includes, HEAVY)),
                         ["front/a.h: reaches a heavy header: net/b.h -> asio/tcp.hpp"])

    def test_a_place_that_is_not_needed_is_a_finding(self):
        [finding] = findings({"net/a.h": []}, HEAVY)
        self.assertIn("net: doesn't reach", finding)


if __name__ == "__main__":
    unittest.main()
