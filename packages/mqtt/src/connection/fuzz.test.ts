import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { MqttWorld, PERSISTENT } from '../../test-support/test-client.ts'

const properties = {
  contentType: 'text/plain',
  responseTopic: 'reply',
  correlationData: Buffer.from('id'),
  messageExpiryInterval: 60,
  userProperties: { name: 'value' },
}

function conversation(protocolVersion: number) {
  const will = { topic: 'will', payload: 'gone', qos: 1, retain: true, properties }
  return [
    { cmd: 'connect', protocolVersion, clientId: 'fuzz', username: 'guest', password: 'guest', will, ...PERSISTENT },
    { cmd: 'subscribe', messageId: 1, subscriptions: ['a/+', '$share/g/a/#'].map((topic) => ({ topic, qos: 2 })) },
    {
      cmd: 'publish',
      topic: 'a/b.c',
      payload: 'm',
      qos: 2,
      messageId: 2,
      properties: { ...properties, topicAlias: 1 },
    },
    { cmd: 'publish', topic: 'a/b', payload: 'm', qos: 1, messageId: 3, retain: true },
    ...['pubrel', 'pubrec', 'pubcomp', 'puback'].map((cmd) => ({ cmd, messageId: 2, reasonCode: 0 })),
    { cmd: 'unsubscribe', messageId: 4, unsubscriptions: ['a/+'] },
    { cmd: 'disconnect', properties: { sessionExpiryInterval: 0 } },
  ]
}

const edits = fc.array(
  fc.record({ at: fc.nat(), removed: fc.nat(2), added: fc.array(fc.oneof(fc.nat(255), fc.nat(3)), { maxLength: 2 }) }),
  { minLength: 1, maxLength: 3 },
)

test.each([4, 5] as const)(
  'damaged input of version %d crashes nothing and disturbs no other client (MQTTCONN-1)',
  async (version) => {
    const world = await MqttWorld.open(version)
    const bystander = await world.subscriber('#')
    const valid = Buffer.concat(conversation(version).map((packet) => bystander.encode(packet)))
    await fc.assert(
      fc.property(edits, fc.nat(valid.length), async (changes, cut) => {
        const bytes = [...valid]
        for (const { at, removed, added } of changes) bytes.splice(at % bytes.length, removed, ...added)
        const client = world.dial()
        client.bytes(bytes.slice(0, cut))
        client.bytes(bytes.slice(cut))
        await client.all()
        await client.vanish()
      }),
      { numRuns: 300 },
    )
    await world.publish('still', 'served')
    const received = await bystander.messages()
    expect([received.includes('unreadable'), received.at(-1)]).toEqual([false, 'still served'])
    const { logLines, broker } = world.cluster.node()
    expect(logLines.filter((line) => line.includes('crashed'))).toEqual([])
    expect(broker.connectionCount).toBe(1)
  },
)
