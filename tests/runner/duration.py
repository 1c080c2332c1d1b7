"""What a run says of its duration at its start. bench/figures.md#build-time has the measurements behind these round figures."""

# Minutes on 2 cores: (with nothing built, with everything built).
QUICK = (25, 3)
DEFAULT = (55, 30)
CI = (70, 40)


def announcement(options, cores):
    def minutes(cold, warm):
        return f"about {warm} minutes" if options.no_build else f"about {cold} minutes the first time, and {warm} once everything is built"

    if options.quick:
        return f"On 2 cores this takes {minutes(*QUICK)}. This machine has {cores}."
    if options.release is not None or options.sanitize is not None:
        duration = "about 12 hours" if options.release == [] else "up to 2 hours for each part"
    elif options.only:
        duration = f"at most {CI[0]} minutes, and mostly a few once everything is built"
    else:
        duration = minutes(*(CI if options.ci else DEFAULT))
    return f"On 2 cores this takes {duration}. This machine has {cores}.\n`tests/run --quick` runs a subset in {minutes(*QUICK)}."
