// What the agent tells the service manager that started it, by sd_notify's protocol: a datagram to
// the socket that $NOTIFY_SOCKET names. Without one there is nobody to tell, and nothing happens;
// what cannot be sent is a warning in the log. On any thread.
#pragma once

namespace troupe::agent {

// It has started: it answers, and has joined whom it was to join.
void tell_ready();

// It reads its configuration again, and has done so. Nothing is told of it before tell_ready(),
// for the end of a reload is told in the same words.
void tell_reloading();
void tell_reloaded();

void tell_stopping();

}  // namespace troupe::agent
