// Dead letters: where they go, and what they tell.
import type { FieldValue } from '@warren/codec'
import type { Actor } from '../../actor.ts'
import { acts } from '../../case-forms.ts'
import {
  array,
  bindQueue,
  consume,
  declareExchange,
  declareQueue,
  deleteQueue,
  get,
  nack,
  purgeQueue,
  reject,
  table,
} from '../../methods.ts'
import type { Case } from '../../script.ts'
import { drain, expire, filled, publish, publishWith, SHORT_MS } from './filled-queue.ts'

const DEAD_LETTERING = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'd' }
const TO_FANOUT = { 'x-dead-letter-exchange': 'amq.fanout' }

/** Takes the first message, says no to it, and shows what came to the queue d. */
async function rejectFirst(a: Actor): Promise<void> {
  await a.calls(get('q'))
  a.send(1, reject(1, false))
  await a.quiet()
  await drain(a, 'd')
}

/** Says no to the first message, then to its letter in the queue between, and shows what came to the queue d. */
async function rejectTwice(a: Actor): Promise<void> {
  for (const [at, queue] of ['q', 'between'].entries()) {
    await a.calls(get(queue))
    a.send(1, reject(at + 1, false))
    await a.quiet()
  }
  await drain(a, 'd')
}

/** A queue d behind amq.fanout, and a queue q that sends its letters there. */
async function withFanout(a: Actor, declared: Parameters<typeof declareQueue>[2] = {}): Promise<void> {
  await a.calls(
    declareQueue('d'),
    bindQueue('d', 'amq.fanout', ''),
    declareQueue('q', {}, { ...TO_FANOUT, ...declared }),
  )
}

const reasons: readonly Case[] = [
  acts('rejected', async (a) => {
    await a.calls(declareQueue('d'))
    await filled(a, DEAD_LETTERING, '1', '2')
    await rejectFirst(a)
    await drain(a)
  }),
  acts('rejected, several at once', async (a) => {
    await a.calls(declareQueue('d'))
    await filled(a, DEAD_LETTERING, '1', '2', '3')
    await a.calls(get('q'), get('q'), get('q'))
    a.send(1, nack(2, { multiple: true, requeue: false }))
    await a.quiet()
    await drain(a, 'd')
  }),
  acts('expired', async (a) => {
    await a.calls(declareQueue('d'))
    await filled(a, { 'x-message-ttl': SHORT_MS, ...DEAD_LETTERING }, '1')
    await expire()
    await drain(a, 'd')
  }),
  acts('expired by its own time, which it loses', async (a) => {
    await a.calls(declareQueue('d'), declareQueue('q', {}, DEAD_LETTERING))
    publishWith(a, { expiration: String(SHORT_MS), messageId: 'id', deliveryMode: 2 }, '1')
    await expire()
    await drain(a, 'd')
  }),
  acts('dropped by a full queue', async (a) => {
    await a.calls(declareQueue('d'))
    await filled(a, { 'x-max-length': 1, ...DEAD_LETTERING }, '1', '2')
    await a.quiet()
    await drain(a, 'd')
  }),
  acts('purged and deleted messages have none', async (a) => {
    await a.calls(declareQueue('d'))
    await filled(a, DEAD_LETTERING, '1')
    await a.calls(purgeQueue('q'))
    publish(a, '2')
    await a.calls(deleteQueue('q'))
    await a.quiet()
    await drain(a, 'd')
  }),
]

const addresses: readonly Case[] = [
  acts('a letter goes where the message went', async (a) => {
    await withFanout(a)
    await a.calls(bindQueue('q', 'amq.direct', 'key'))
    a.publish(1, { exchange: 'amq.direct', routingKey: 'key', body: '1' })
    await rejectFirst(a)
  }),
  acts('an empty key is one', async (a) => {
    await withFanout(a, { 'x-dead-letter-routing-key': '' })
    publish(a, '1')
    await rejectFirst(a)
  }),
  acts('with its further keys', async (a) => {
    await a.calls(declareQueue('d'), declareQueue('q', {}, { 'x-dead-letter-exchange': 'amq.direct' }))
    await a.calls(bindQueue('d', 'amq.direct', 'cc'))
    publishWith(a, { headers: table({ CC: array('cc', 'other') }) }, '1')
    await rejectFirst(a)
  }),
  acts('with the keys that nobody is shown', async (a) => {
    await a.calls(declareQueue('d'), declareQueue('q', {}, { 'x-dead-letter-exchange': 'amq.direct' }))
    await a.calls(bindQueue('d', 'amq.direct', 'bcc'))
    publishWith(a, { headers: table({ CC: array('cc'), BCC: array('bcc', 'other') }) }, '1')
    await rejectFirst(a)
  }),
  acts('with them at the second death too', async (a) => {
    await a.calls(declareQueue('d'), declareQueue('between', {}, { 'x-dead-letter-exchange': 'amq.topic' }))
    await a.calls(declareQueue('q', {}, { 'x-dead-letter-exchange': 'amq.direct' }))
    await a.calls(bindQueue('between', 'amq.direct', 'bcc'), bindQueue('d', 'amq.topic', 'bcc'))
    publishWith(a, { headers: table({ BCC: array('bcc') }) }, '1')
    await rejectTwice(a)
  }),
  acts('a key of its own takes the place of the hidden ones for good', async (a) => {
    const toBetween = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'between' }
    await a.calls(declareQueue('d'), declareQueue('between', {}, { 'x-dead-letter-exchange': 'amq.topic' }))
    await a.calls(declareQueue('q', {}, toBetween), bindQueue('d', 'amq.topic', 'bcc'))
    publishWith(a, { headers: table({ BCC: array('bcc') }) }, '1')
    await rejectTwice(a)
  }),
  acts('a key of its own takes the place of all of them', async (a) => {
    await a.calls(declareQueue('d'), declareQueue('q', {}, DEAD_LETTERING), declareQueue('cc'))
    publishWith(a, { headers: table({ CC: array('cc') }) }, '1')
    await rejectFirst(a)
    await drain(a, 'cc')
  }),
  acts('an exchange that is not there', async (a) => {
    await a.calls(declareQueue('d'))
    await filled(a, { 'x-dead-letter-exchange': 'nowhere' }, '1')
    await rejectFirst(a)
    await drain(a)
  }),
  acts('a key that leads nowhere', async (a) => {
    await a.calls(declareQueue('d'))
    await filled(a, { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'nowhere' }, '1')
    await rejectFirst(a)
  }),
  acts('an alternate exchange takes what leads nowhere', async (a) => {
    await a.calls(declareQueue('d'), bindQueue('d', 'amq.fanout', ''))
    await a.calls(declareExchange('dlx', 'direct', {}, { 'alternate-exchange': 'amq.fanout' }))
    await filled(a, { 'x-dead-letter-exchange': 'dlx' }, '1')
    await rejectFirst(a)
  }),
  acts('an exchange that clients may not publish to', async (a) => {
    await a.calls(declareExchange('inner', 'fanout', { internal: true }))
    await a.calls(declareQueue('d'), bindQueue('d', 'inner', ''))
    await filled(a, { 'x-dead-letter-exchange': 'inner' }, '1')
    await rejectFirst(a)
  }),
  acts('an exchange that looks at headers sees those of the letter', async (a) => {
    await a.calls(
      declareQueue('d'),
      bindQueue('d', 'amq.headers', '', { 'x-match': 'all-with-x', 'x-first-death-queue': 'q' }),
    )
    await filled(a, { 'x-dead-letter-exchange': 'amq.headers' }, '1')
    await rejectFirst(a)
  }),
  acts('the exchange of the policy, and the key', async (a, script) => {
    const definition = '{"dead-letter-exchange":"","dead-letter-routing-key":"d"}'
    await script.control({ command: 'set_policy', arguments: ['letters', '^q$', definition] })
    await a.calls(declareQueue('d'))
    await filled(a, {}, '1')
    await rejectFirst(a)
    await script.control({ command: 'clear_policy', arguments: ['letters'] })
  }),
  acts('the exchange of the arguments, the key of the policy', async (a, script) => {
    const definition = '{"dead-letter-exchange":"nowhere","dead-letter-routing-key":"d"}'
    await script.control({ command: 'set_policy', arguments: ['letters', '^q$', definition] })
    await a.calls(declareQueue('d'))
    await filled(a, { 'x-dead-letter-exchange': '' }, '1')
    await rejectFirst(a)
    await script.control({ command: 'clear_policy', arguments: ['letters'] })
  }),
]

/** A client that has sent these headers itself. */
function forged(name: string, value: string | number | FieldValue): Case {
  return acts(name, async (a) => {
    await a.calls(declareQueue('d'), declareQueue('q', {}, DEAD_LETTERING))
    publishWith(a, { headers: table({ 'x-death': value, 'x-first-death-queue': 'mine', own: 1 }) }, '1')
    await rejectFirst(a)
  })
}

function death(entry: Parameters<typeof table>[0]): FieldValue {
  return { type: 'table', value: table(entry) }
}

const histories: readonly Case[] = [
  acts('a work queue and its retry queue, round and round', async (a) => {
    await a.calls(declareQueue('q', {}, { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'retry' }))
    const back = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q' }
    await a.calls(declareQueue('retry', {}, { 'x-message-ttl': SHORT_MS, ...back }), consume('q', 't'))
    publish(a, '1')
    for (let tag = 1; tag <= 3; tag += 1) {
      await a.next()
      a.send(1, reject(tag, false))
    }
    await a.next()
  }),
  acts('a queue whose letters come back to it, expired', async (a) => {
    await filled(a, { 'x-message-ttl': SHORT_MS, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q' }, '1')
    await expire()
    await drain(a)
  }),
  acts('a queue whose letters come back to it, rejected', async (a) => {
    await filled(a, { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q' }, '1')
    for (let tag = 1; tag <= 2; tag += 1) {
      await a.calls(get('q'))
      a.send(1, reject(tag, false))
      await a.quiet()
    }
    await drain(a)
  }),
  acts('a circle of two queues in which all expires', async (a) => {
    const to = (key: string) => ({
      'x-message-ttl': SHORT_MS,
      'x-dead-letter-exchange': '',
      'x-dead-letter-routing-key': key,
    })
    await a.calls(declareQueue('other', {}, to('q')))
    await filled(a, to('other'), '1')
    await expire()
    await expire()
    await drain(a)
    await drain(a, 'other')
  }),
  forged('deaths that are a text', 'none'),
  forged('deaths that are an empty list', array()),
  forged('a death in another queue', array(death({ queue: 'x', reason: 'expired', count: 3, note: 'mine' }))),
  forged(
    'the same death, which is counted on',
    array(death({ queue: 'q', reason: 'rejected', count: 3, note: 'mine' })),
  ),
]

export const DEAD_LETTERS: readonly Case[] = [...reasons, ...addresses, ...histories]
