troupe_test(auth_test LINK troupe_auth)
