import { expect, test } from 'vitest'
import { Liveness } from './liveness.ts'

test.each([
  [1, 500, 1],
  [1, 499, 1],
  [2, 500, 2],
  [60, 500, 60],
])(
  'with a timeout of %i s and a tick of %i ms, an idle client gets a heartbeat every %i ticks',
  (seconds, tickMs, ticks) => {
    const liveness = new Liveness(0, Number.POSITIVE_INFINITY)
    liveness.setHeartbeats(seconds, seconds)
    const sent: number[] = []
    for (let tick = 1; tick <= 3 * ticks; tick += 1) {
      const input = { nowMs: tick * tickMs, stallMs: 0, hasReceived: true, isReadingPaused: false }
      if (liveness.check({ ...input, hasSent: sent.at(-1) === tick - 1 }) === 'heartbeatDue') sent.push(tick)
    }
    expect(sent).toEqual([ticks, 2 * ticks, 3 * ticks])
  },
)
