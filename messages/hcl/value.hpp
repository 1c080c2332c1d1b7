// What a configuration file says, HCL or JSON alike, before it is known what it should say.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::messages::hcl {

enum class kind { null, boolean, integer, number, text, list, object };

struct place {
  std::size_t line = 1;
  std::size_t column = 1;  // in bytes
};

struct member;

struct value {
  kind is = kind::null;
  bool boolean = false;
  std::int64_t integer = 0;  // HCL only: a number of JSON is a `number`
  double number = 0;
  std::string text;
  std::vector<value> items;     // of a list
  std::vector<member> members;  // of an object: names are unique unless repeats are kept
  // A list that HCL made of blocks: `service { }` may stand once or many times, so it always is
  // one.
  bool blocks = false;
  place where = {};  // of its key; in a list, of the element itself
};

struct member {
  std::string name;
  value what;
};

}  // namespace troupe::messages::hcl
