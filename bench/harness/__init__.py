"""The parts of bench/beside_consul. The other scripts share its `agents`."""
