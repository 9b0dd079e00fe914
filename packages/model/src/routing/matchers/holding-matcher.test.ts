import { type FieldTable, longstr } from '@warren/codec'
import type { PolicyName } from '@warren/kernel'
import { beforeEach, expect, test } from 'vitest'
import {
  exchangeName,
  hare,
  mirroredCluster,
  queueName,
  type Replica,
  table,
  toQueue,
  vhost,
} from '../../metadata.arbitrary.ts'
import { Metadata } from '../../metadata.ts'
import type { QueueRecord } from '../../schema/record.ts'

const OWN = 'amq.delayed.x'
const DIRECT = table({ 'x-delayed-type': longstr('direct') })
let replica: Replica

beforeEach(() => {
  replica = mirroredCluster(hare)
  for (const name of ['a', 'b']) replica.declareQueue(name)
  replica.declareExchange('x', { type: 'x-delayed-message', arguments: DIRECT })
  replica.bind('x', toQueue('a'), 'a')
  replica.bind('x', toQueue('b'), 'b')
})

function destination(key: string, headers: FieldTable, metadata = replica.metadata): string {
  const out: QueueRecord[] = []
  metadata.router.route(vhost, exchangeName('x'), key, () => headers, out)
  return out.map(({ name }) => name).join()
}

test('it keeps what has a delay, whatever the key, and chooses as its own type does for the rest', () => {
  const delay: FieldTable = [{ name: 'x-delay', value: { type: 'long', value: 5 } }]
  expect([destination('a', delay), destination('nowhere', delay)]).toEqual([OWN, OWN])
  expect([destination('a', []), destination('b', []), destination('nowhere', [])]).toEqual(['a', 'b', ''])
})

test('no policy reaches what waits', () => {
  const definition = '{"message-ttl":1,"max-length":1,"dead-letter-exchange":"other"}'
  replica.do({
    kind: 'setPolicy',
    vhost,
    name: 'all' as PolicyName,
    pattern: '.*',
    applyTo: 'all',
    definition,
    priority: 0,
  })
  expect(replica.metadata.queue(vhost, queueName('a'))?.settings).toMatchObject({ messageTtlMs: 1 })
  expect(replica.metadata.queue(vhost, queueName(OWN))).toMatchObject({
    policy: undefined,
    settings: { messageTtlMs: undefined, messagesMax: undefined, deadLetterExchange: 'x' },
  })
})

test('a node that has read a snapshot finds it as it was', () => {
  expect(destination('b', [], Metadata.restore(replica.metadata.snapshot()))).toBe('b')
})
