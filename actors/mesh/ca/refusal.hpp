// How the answers of the certificate authority tell that there is none.
#pragma once

#include <cstdint>

#include "messages/result.hpp"

namespace troupe::actors::reads {

inline const messages::failure no_root{
    messages::errc::failed,
    "CA is uninitialized and unable to sign certificates yet: no root certificate"};

template <class Answer>
void refuse(const messages::failure& why, Answer& out) {
  out.set_refused_with(static_cast<std::uint32_t>(why.code));
  out.set_why(why.detail);
}

}  // namespace troupe::actors::reads
