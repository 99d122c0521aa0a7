"""Measures write downtime as it happens. No I/O.

A client can't see when a cluster stops or resumes accepting writes. It sees only its own *attempts*, and their
*acknowledgements*. A *gap* is a period with attempts and without an acknowledgement. A gap is *downtime* if it is
unusually long and something went wrong in it. Its true start and end each lie between two observations, their *bounds*.
We report the middle of the possible lengths, ± half of their range. A downtime with several causes has *parts*.

A gap leaves this package as a `WriteWindow`, the form that events have. A run's result lists downtimes as `outages`.

    write_stream        takes reports from any thread, and announces what has changed; `ack_history` counts them
    write_record        stores the writes in `slots`, and the polls and failures as `service_evidence`
    write_pauses        finds the times without any write, which can hide downtime
    gaps                finds the gaps in the record, and decides which are downtime, compared with `usual_writes`
    gap_bounds          bounds a gap's start and end
    causes, parts       tell why no write was acknowledged; `part_lists` cuts and words the parts
    measured            compares a downtime and its ± with a limit

Invariants:

- Gaps are a function of the record and the time, so the live view and the result follow the same rules.
- Reports may arrive late and in any order, within the limits of `WriteRecord`. So a downtime that was announced may
  later be revised or disproved.
- No recorded acknowledgement lies inside a gap.
- Time without attempts is not downtime by itself, and neither is a cluster's usual slowness.

Example: a client sends a write every 100 ms, and each takes 40 ms. One is acknowledged at 10.04 s. Those sent from
10.10 s to 10.90 s are refused, and the next is acknowledged at 11.04 s. Writes became impossible between 10.04 s and
10.14 s, when the first refused write was due. They became possible between 10.90 s and 11.04 s. With a margin of 10 ms
at both outer bounds, that is 0.76 s to 1.02 s: a downtime of 0.89 ± 0.13 s.
"""
