// Queues that go when nobody has used them for so long: what counts as use.
import type { Actor } from '../../actor.ts'
import { acts } from '../../case-forms.ts'
import { ack, bindQueue, cancel, consume, declareQueue, get, passiveQueue, purgeQueue, recover } from '../../methods.ts'
import type { Case } from '../../script.ts'
import type { TargetClock } from '../../target.ts'

const EXPIRES_MS = 3_000
/** Halfway through the expiry period. */
const USED_MS = 1_500
/** An unused queue has expired by now, and a queue that was used halfway has not. */
const OVER_MS = 3_300

/** A queue for each name, of which `use` makes some use halfway; then which are there still. */
async function used(a: Actor, clock: TargetClock, queues: readonly string[], use: () => Promise<void>): Promise<void> {
  await a.calls(...queues.map((queue) => declareQueue(queue, {}, { 'x-expires': EXPIRES_MS })))
  const declaredMs = clock.nowMs()
  const until = (ms: number): Promise<void> => clock.pass(Math.max(0, declaredMs + ms - clock.nowMs()))
  await until(USED_MS)
  await use()
  await until(OVER_MS)
  await a.calls(...queues.map((queue) => passiveQueue(queue)))
}

export const QUEUE_EXPIRY: readonly Case[] = [
  acts('a queue that is declared, looked at or got from lives on', (a, { clock }) =>
    used(a, clock, ['declared', 'passive', 'got', 'unused'], () =>
      a.calls(declareQueue('declared', {}, { 'x-expires': EXPIRES_MS }), passiveQueue('passive'), get('got')),
    ),
  ),
  acts('a queue that is published to, purged or bound does not', (a, { clock }) =>
    used(a, clock, ['published', 'purged', 'bound'], async () => {
      a.publish(1, { routingKey: 'published', body: '1' })
      await a.calls(purgeQueue('purged'), bindQueue('bound', 'amq.direct', 'k'))
    }),
  ),
  acts('a queue lives on while it has a consumer, and for its time after that', (a, { clock }) =>
    used(a, clock, ['consumed', 'left'], async () => {
      await a.calls(consume('consumed', 'stays'), consume('left', 'goes'), cancel('goes'))
    }),
  ),
  acts('a message that is acknowledged or comes back is no use of its queue', async (a, { clock }) => {
    await a.calls(declareQueue('acknowledged', {}, { 'x-expires': EXPIRES_MS }))
    await a.calls(declareQueue('returned', {}, { 'x-expires': EXPIRES_MS }))
    for (const queue of ['acknowledged', 'returned']) a.publish(1, { routingKey: queue, body: '1' })
    await a.calls(get('acknowledged'), get('returned'))
    await used(a, clock, [], async () => {
      a.send(1, ack(1))
      await a.call(1, recover())
    })
    await a.calls(passiveQueue('acknowledged'), passiveQueue('returned'))
  }),
]
