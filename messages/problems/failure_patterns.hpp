// Finds what a service's failing instances have in common. Pure.
//
// Invariant: every count is true of the instances that the caller may read, and failures that are
// independent of the instances' attributes yield an attribute in at most 1 of 100 cases.
#pragma once

#include "messages/problems/failure_patterns.pb.h"

namespace troupe::messages {

FailurePatterns find_failure_patterns(const FailureEvidence& evidence);

}  // namespace troupe::messages
