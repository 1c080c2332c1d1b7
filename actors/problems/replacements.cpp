#include "actors/problems/replacements.hpp"

namespace troupe::actors::problems {

void replacements::erase(const std::string& key, instance_life life) {
  if (is_settled(key))
    --settled_;
  births_.erase({life.born, key});
  deaths_.erase({life.died, key});
  unsettled_.erase(key);
  lives_.erase(key);
}

void replacements::set(const std::string& key, std::optional<instance_life> life,
                       std::uint64_t index, unix_time now) {
  if (const auto known = lives_.find(key); known != lives_.end()) {
    const auto before = known->second;
    if (life == before)
      return;
    erase(key, before);
    if (before.died == 0 && awaits_replacement() && (!life || life->born != before.born))
      vacancies_.push_back({life ? life->born - 1 : index, now + replacement_window});
  }
  if (!life)
    return;
  lives_[key] = *life;
  if (is_settled(key)) {
    ++settled_;
    return;
  }
  births_.insert({life->born, key});
  if (!awaits_replacement())
    vacancies_.clear();
  if (life->died != 0)
    deaths_.insert({life->died, key});
}

void replacements::merge(const replacement_mark& other) {
  mark_ = mark_.merged(other);
  while (!deaths_.empty() && *deaths_.begin() <= mark_.died) {
    const auto key = deaths_.extract(deaths_.begin()).value().key;
    births_.erase({lives_.at(key).born, key});
    unsettled_.erase(key);
    ++settled_;
  }
}

void replacements::match(const replacement_facts& facts, unix_time now) {
  while (!vacancies_.empty() && vacancies_.front().until <= now)
    vacancies_.pop_front();
  unsettled_.clear();
  auto reached = mark_;
  auto vacant = vacancies_.begin();
  auto filled = vacant;
  bool is_final = true;
  auto birth = births_.upper_bound(mark_.born);
  for (auto death = deaths_.begin(); death != deaths_.end() && birth != births_.end();) {
    // Only a birth that precedes the death needs the window.
    if (birth->index <= death->index) {
      const auto start = facts.window_start({lives_.at(death->key).born, death->key}, death->index);
      if (birth->index < start) {
        birth = births_.lower_bound({start});
        continue;
      }
    }
    const auto died = lives_.at(birth->key).died;
    if (vacant != vacancies_.end() && vacant->index < birth->index)
      ++vacant;
    else if (died == 0 && facts.is_starting(birth->key))
      is_final = false;
    else if (died == 0 || died > death->index) {
      unsettled_.insert(death->key);
      reached.died = is_final ? *death : reached.died;
      ++death;
    }
    if (is_final) {
      reached.born = *birth;
      filled = vacant;
    }
    ++birth;
  }
  vacancies_.erase(vacancies_.begin(), filled);
  merge(reached);
}

bool replacements::is_replaced(const std::string& key) const {
  return is_settled(key) || unsettled_.contains(key);
}

bool replacements::is_settled(const std::string& key) const {
  const auto found = lives_.find(key);
  return found != lives_.end() && found->second.died != 0 &&
         instance_event{found->second.died, key} <= mark_.died;
}

}  // namespace troupe::actors::problems
