// /v1/internal/ui/proxy-diagnosis/ID?node=: the checks of `troubleshoot proxy`, for the web UI.
#pragma once

#include "gateway/http/serve.hpp"

namespace troupe::gateway {

void serve_proxy_diagnosis(gateway& self, exchange& what);

}  // namespace troupe::gateway
