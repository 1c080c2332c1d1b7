// Plots as SVG, written here: no library, no script in the file. Reads in any browser.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace troupe::gossip_scale {

struct bar {
  std::string name;
  double value = 0;     // not negative
  double mark = -1;     // a second figure, drawn as a line across; negative: none
  double low = 0;       // how sure the value is, drawn as a thin line from low to high
  double high = 0;      // not above low: nothing is drawn
  std::string label{};  // written in place of the value
};

// As the text of an SVG or HTML element.
std::string escaped(const std::string& text);

// Lying bars, the values written beside them.
std::string bar_plot(const std::string& title, const std::vector<bar>& bars);

struct curve {
  std::string name;
  std::vector<std::pair<double, double>> points;  // in order of the first
};

enum class axis : std::uint8_t {
  linear,       // from 0 to beyond the largest value, marked at round figures
  logarithmic,  // in whole powers of ten, for values above 0
};

// Lines in one field; its height is linear.
std::string line_plot(const std::string& title, const std::string& x_name,
                      const std::string& y_name, const std::vector<curve>& curves,
                      axis x_axis = axis::linear);

struct times_by_size {
  std::string name;
  std::vector<std::pair<std::uint32_t, std::vector<double>>> sizes;  // members; seconds
};

// Lines of the medians, or of the maxima if any point has too few samples for a median.
std::string times_by_size_plot(const std::string& title, const std::vector<times_by_size>& lines);

// A vertical line. One outside the field is left out.
struct threshold {
  std::string name;
  double x = 0;
};

// The same field with a dot for each point. Groups from the third on have larger dots.
std::string scatter_plot(const std::string& title, const std::string& x_name,
                         const std::string& y_name, const std::vector<curve>& groups, axis x_axis);
std::string logarithmic_scatter_plot(const std::string& title, const std::string& x_name,
                                     const std::string& y_name, const std::vector<curve>& groups,
                                     const std::vector<threshold>& thresholds);

// The share, in percent, of values up to each of them; at most 200 points. The name gets their
// number.
curve distribution_of(const std::string& name, std::vector<double> values);

}  // namespace troupe::gossip_scale
