#include "messages/cluster/latest_feature_level.hpp"

#include "messages/version.hpp"

namespace troupe::messages {

const unsigned log_vocabulary = latest_feature_level;

}  // namespace troupe::messages
