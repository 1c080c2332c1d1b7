"""The parts of bench/beside_consul."""
