/* The model of same_work.rs, for SPIN. That file explains the fields.
 *
 *     spin -o2 -a same_work.pml && gcc -O2 -DSAFETY -DNOREDUCE -DNOFAIR -o pan pan.c && ./pan -w24
 */

#define BALLOT_MAX 12

#define IDLE 0
#define PROMISE 1
#define READ_PROMISES 2
#define VOTE 3
#define READ_VOTES 4
#define COMMIT 5
#define DONE 6
#define ABORTED 7

typedef Host {
  unsigned phase:3; unsigned blocks_read:3; unsigned ballot:4; unsigned highest:4; unsigned value:2;
  unsigned mbal:4; unsigned bal:4; unsigned inp:2
}
Host a, b, c;
byte owners;

#define OWN_STEPS(host, me) \
  :: d_step { host.phase == IDLE || host.phase == ABORTED && host.ballot + 3 <= BALLOT_MAX -> \
       host.ballot = (host.phase == IDLE -> me + 1 : host.ballot + 3); \
       host.highest = host.bal; host.value = (host.bal > 0 -> host.inp : me); host.phase = PROMISE } \
  :: d_step { host.phase == PROMISE -> host.mbal = host.ballot; host.phase = READ_PROMISES; host.blocks_read = 1 << me } \
  :: d_step { host.phase == VOTE -> \
       host.bal = host.ballot; host.inp = host.value; host.phase = READ_VOTES; host.blocks_read = 1 << me } \
  :: d_step { host.phase == COMMIT -> \
       owners = owners | 1 << host.value; assert(owners == 1 << host.value); host.phase = DONE }

#define READ_BLOCK(host, other, index) \
  :: d_step { (host.phase == READ_PROMISES || host.phase == READ_VOTES) && !(host.blocks_read & 1 << index) -> \
       if \
       :: other.mbal > host.ballot -> host.phase = ABORTED; host.blocks_read = 0 \
       :: else -> \
          if \
          :: host.phase == READ_PROMISES && other.bal > host.highest -> host.highest = other.bal; host.value = other.inp \
          :: else \
          fi; \
          host.blocks_read = host.blocks_read | 1 << index; \
          if :: host.blocks_read == 7 -> host.blocks_read = 0; host.phase++ :: else fi \
       fi; skip }

active proctype hosts() {
end:
  do
  OWN_STEPS(a, 0) READ_BLOCK(a, b, 1) READ_BLOCK(a, c, 2)
  OWN_STEPS(b, 1) READ_BLOCK(b, a, 0) READ_BLOCK(b, c, 2)
  OWN_STEPS(c, 2) READ_BLOCK(c, a, 0) READ_BLOCK(c, b, 1)
  od
}
