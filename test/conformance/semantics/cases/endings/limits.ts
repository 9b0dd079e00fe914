// Length limits: what is dropped, what is refused, and who is told.
import type { Actor } from '../../actor.ts'
import { acts } from '../../case-forms.ts'
import {
  ack,
  bindQueue,
  CHANNEL_CLOSE,
  cancel,
  consume,
  declareQueue,
  FLOW,
  get,
  nack,
  passiveQueue,
  qos,
  recover,
  selectConfirms,
} from '../../methods.ts'
import type { Case } from '../../script.ts'
import { drain, filled, publish, publishWith } from './filled-queue.ts'

const REFUSE = { 'x-overflow': 'reject-publish' }

const dropping: readonly Case[] = [
  acts('a full queue drops its first messages', async (a) => {
    await filled(a, { 'x-max-length': 2 }, '1', '2', '3', '4')
    await a.pause()
    await a.calls(passiveQueue('q'))
    await drain(a)
  }),
  acts('a limit of no message at all', async (a) => {
    await filled(a, { 'x-max-length': 0 }, '1')
    await a.pause()
    await a.calls(passiveQueue('q'), consume('q', 't'))
    publish(a, '2')
    await a.next()
    await a.quiet()
  }),
  acts('what a client holds does not count', async (a) => {
    await filled(a, { 'x-max-length': 1 }, '1')
    await a.calls(get('q'))
    publish(a, '2')
    await drain(a)
  }),
  acts('what comes back to a full queue is dropped', async (a) => {
    await filled(a, { 'x-max-length': 1 }, '1')
    await a.calls(get('q'))
    publish(a, '2')
    a.send(1, nack(1))
    await drain(a)
  }),
  acts('of several that come back the last ones stay', async (a) => {
    await filled(a, { 'x-max-length': 2 }, '1', '2')
    await a.calls(get('q'), get('q'))
    publish(a, '3')
    a.send(1, nack(0, { multiple: true }))
    await drain(a)
  }),
  acts('bodies count, and nothing else', async (a) => {
    await filled(a, { 'x-max-length-bytes': 10 }, '12345', '67890')
    await a.pause()
    await a.calls(passiveQueue('q'))
    publishWith(a, { contentType: 'text/plain' }, 'a')
    await drain(a)
  }),
  acts('a message larger than the limit takes all with it', async (a) => {
    await filled(a, { 'x-max-length-bytes': 5 }, '1', '2', '123456')
    await a.pause()
    await a.calls(passiveQueue('q'))
  }),
  acts('a dropped message is confirmed', async (a) => {
    await a.calls(declareQueue('q', {}, { 'x-max-length': 1 }), selectConfirms())
    publish(a, '1', '2')
    await a.confirms(1, 1, 2)
  }),
]

const refusing: readonly Case[] = [
  acts('a full queue refuses what it is told to refuse', async (a) => {
    await a.calls(declareQueue('q', {}, { 'x-max-length': 1, ...REFUSE }), selectConfirms())
    publish(a, '1', '2', '3')
    await a.confirms(1, 1, 3)
    await drain(a)
    publish(a, '4')
    await a.confirms(1, 4, 4)
  }),
  acts('who wants no confirm is not told', async (a) => {
    await filled(a, { 'x-max-length': 1, ...REFUSE }, '1', '2')
    await a.quiet()
    await drain(a)
  }),
  acts('a limit of no message refuses all, whoever waits', async (a) => {
    await a.calls(declareQueue('q', {}, { 'x-max-length': 0, ...REFUSE }), selectConfirms(), consume('q', 't'))
    publish(a, '1')
    await a.confirms(1, 1, 1)
    await a.quiet()
  }),
  acts('a full queue that refuses takes back what clients held', async (a) => {
    await filled(a, { 'x-max-length': 1, ...REFUSE }, '1')
    await a.calls(get('q'))
    publish(a, '2')
    a.send(1, nack(1))
    await a.pause()
    await a.calls(passiveQueue('q'))
    publish(a, '3')
    await drain(a)
  }),
  acts('bytes: what would go over the limit is refused', async (a) => {
    await a.calls(declareQueue('q', {}, { 'x-max-length-bytes': 5, ...REFUSE }), selectConfirms())
    publish(a, '123456', '1234', '12', '1', '')
    await a.confirms(1, 1, 5)
    await drain(a)
  }),
  acts('another queue keeps what one refuses', async (a) => {
    await a.calls(declareQueue('q', {}, { 'x-max-length': 0, ...REFUSE }), declareQueue('other'), selectConfirms())
    await a.calls(bindQueue('q', 'amq.fanout', ''), bindQueue('other', 'amq.fanout', ''))
    a.publish(1, { exchange: 'amq.fanout', body: 'both' })
    await a.confirms(1, 1, 1)
    await drain(a, 'other')
  }),
  acts('what is refused was routed', async (a) => {
    await a.calls(declareQueue('q', {}, { 'x-max-length': 0, ...REFUSE }), selectConfirms())
    a.publish(1, { routingKey: 'q', mandatory: true, body: '1' })
    await a.confirms(1, 1, 1)
  }),
  acts('a transaction with what is refused', async (a) => {
    await a.calls(declareQueue('q', {}, { 'x-max-length': 1, ...REFUSE }), { kind: 'tx.select' })
    publish(a, '1', '2')
    await a.calls({ kind: 'tx.commit' }, FLOW)
    await drain(a)
  }),
  acts('what is refused may have a dead letter', async (a) => {
    const deadLettering = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'd' }
    const declared = { 'x-max-length': 1, 'x-overflow': 'reject-publish-dlx', ...deadLettering }
    await a.calls(declareQueue('d'), declareQueue('q', {}, declared), selectConfirms())
    publish(a, '1', '2')
    await a.confirms(1, 1, 2)
    await a.quiet()
    await drain(a)
    await drain(a, 'd')
  }),
]

/** Of two consumers, on a channel each, one holds the messages 1 and 3, the other 2 and 4; 5 and 6 fill the queue. */
async function held(a: Actor, declared: Parameters<typeof declareQueue>[2]): Promise<void> {
  await a.open(2)
  await a.calls(declareQueue('q', {}, { 'x-max-length': 2, ...declared }))
  for (const channel of [1, 2]) {
    await a.call(channel, qos(2))
    await a.call(channel, consume('q', `t${channel}`))
  }
  publish(a, '1', '2', '3', '4', '5', '6')
  await a.effects()
}

/** Whatever is left for others once both consumers have gone. */
async function rest(a: Actor): Promise<void> {
  for (const channel of [1, 2]) await a.call(channel, cancel(`t${channel}`))
  await a.effects()
  await drain(a)
}

function givingBack(what: string, declared: Parameters<typeof declareQueue>[2]): readonly Case[] {
  return [
    acts(`${what}: one consumer gives back all at once, then the other`, async (a) => {
      await held(a, declared)
      a.send(1, nack(0, { multiple: true }))
      await a.effects()
      a.send(2, nack(0, { multiple: true }))
      await a.effects()
      await rest(a)
    }),
    acts(`${what}: one consumer gives back one by one, in one write`, async (a) => {
      await held(a, declared)
      a.send(1, nack(1), nack(2))
      await a.effects()
      a.send(2, nack(2), nack(1))
      await a.effects()
      await rest(a)
    }),
    acts(`${what}: another consumer has room for what comes back`, async (a) => {
      await held(a, declared)
      a.send(2, ack(0, true))
      await a.effects()
      a.send(2, ack(0, true))
      await a.effects()
      a.send(1, nack(0, { multiple: true }))
      await a.effects()
      await rest(a)
    }),
    acts(`${what}: a channel that closes gives back what it held`, async (a) => {
      await held(a, declared)
      await a.call(1, CHANNEL_CLOSE)
      await a.effects()
      a.send(2, ack(1))
      await a.effects()
      await a.call(2, CHANNEL_CLOSE)
      await a.open(1)
      await drain(a)
    }),
    acts(`${what}: a recover gives all back`, async (a) => {
      await held(a, declared)
      await a.call(1, recover())
      await a.effects()
      await rest(a)
    }),
    acts(`${what}: something is published in one write with what comes back`, async (a) => {
      await held(a, declared)
      a.together(() => {
        publish(a, '7')
        a.send(1, nack(0, { multiple: true }))
        publish(a, '8')
      })
      await a.effects()
      await rest(a)
    }),
  ]
}

const policies: readonly Case[] = [
  acts('a lower limit drops at once', async (a, script) => {
    await filled(a, {}, '1', '2', '3')
    await a.pause()
    await a.calls(passiveQueue('q'))
    await script.control({ command: 'set_policy', arguments: ['limits', '^q$', '{"max-length":1}'] })
    await a.quiet()
    await drain(a)
    await script.control({ command: 'clear_policy', arguments: ['limits'] })
  }),
  acts('a lower limit of a queue that refuses drops nothing, until it refuses no more', async (a, script) => {
    await filled(a, {}, '1', '2', '3')
    await a.pause()
    // One after the other: of a policy with both RabbitMQ obeys the limit first, and drops.
    await script.control({ command: 'set_policy', arguments: ['limits', '^q$', '{"overflow":"reject-publish"}'] })
    await a.quiet()
    const refuse = '{"max-length":1,"overflow":"reject-publish"}'
    await script.control({ command: 'set_policy', arguments: ['limits', '^q$', refuse] })
    await a.quiet()
    await a.calls(passiveQueue('q'))
    await script.control({ command: 'set_policy', arguments: ['limits', '^q$', '{"max-length":2}'] })
    await a.quiet()
    await drain(a)
    await script.control({ command: 'clear_policy', arguments: ['limits'] })
  }),
  acts('of the limits of arguments and policies the lowest counts', async (a, script) => {
    await script.control({ command: 'set_policy', arguments: ['limits', '^q$', '{"max-length":3}'] })
    await script.control({ command: 'set_operator_policy', arguments: ['limits', '^q$', '{"max-length":2}'] })
    await filled(a, { 'x-max-length': 4 }, '1', '2', '3', '4', '5')
    await drain(a)
    await script.control({ command: 'clear_operator_policy', arguments: ['limits'] })
    publish(a, '1', '2', '3', '4', '5')
    await drain(a)
    await script.control({ command: 'clear_policy', arguments: ['limits'] })
    publish(a, '1', '2', '3', '4', '5')
    await drain(a)
  }),
  acts('an argument decides whether a queue refuses, whatever the policy says', async (a, script) => {
    await script.control({ command: 'set_policy', arguments: ['limits', '^q$', '{"overflow":"reject-publish"}'] })
    await filled(a, { 'x-max-length': 1, 'x-overflow': 'drop-head' }, '1', '2')
    await drain(a)
    await script.control({ command: 'clear_policy', arguments: ['limits'] })
  }),
]

const priorities: readonly Case[] = [
  acts('the most urgent first, by arrival among equals', async (a) => {
    await a.calls(declareQueue('q', {}, { 'x-max-priority': 5 }))
    publish(a, 'none')
    for (const priority of [1, 9, 5, 3, 1, 200]) publishWith(a, { priority }, String(priority))
    await drain(a)
  }),
  acts('what comes back keeps its place', async (a) => {
    await a.calls(declareQueue('q', {}, { 'x-max-priority': 5 }))
    for (const priority of [1, 5, 5, 3]) publishWith(a, { priority }, String(priority))
    await a.calls(get('q'), get('q'), get('q'))
    a.send(1, nack(3), nack(1))
    await drain(a)
  }),
  acts('a queue with one priority only', async (a) => {
    await a.calls(declareQueue('q', {}, { 'x-max-priority': 0 }))
    for (const priority of [1, 5]) publishWith(a, { priority }, String(priority))
    await drain(a)
  }),
  acts('a plain queue knows no priorities', async (a) => {
    await a.calls(declareQueue('q'))
    for (const priority of [1, 5]) publishWith(a, { priority }, String(priority))
    await drain(a)
  }),
  acts('a full queue drops the most urgent first', async (a) => {
    await a.calls(declareQueue('q', {}, { 'x-max-priority': 5, 'x-max-length': 2 }))
    for (const priority of [1, 5, 3]) publishWith(a, { priority }, String(priority))
    await drain(a)
  }),
  acts('what a consumer was sent is not overtaken', async (a) => {
    await a.calls(declareQueue('q', {}, { 'x-max-priority': 5 }), qos(1), consume('q', 't'))
    publishWith(a, { priority: 1 }, '1')
    await a.next()
    for (const priority of [2, 4]) publishWith(a, { priority }, String(priority))
    await a.pause()
    a.send(1, ack(1))
    await a.next()
    a.send(1, ack(2))
    await a.next()
  }),
]

export const LIMITS: readonly Case[] = [
  ...dropping,
  ...refusing,
  ...givingBack('a full queue that drops', {}),
  ...givingBack('a full queue that refuses', REFUSE),
  ...policies,
  ...priorities,
]
