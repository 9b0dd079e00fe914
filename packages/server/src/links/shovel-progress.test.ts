/** A shovel with `src-delete-after` moves that many messages in all, however often it starts (SHOVEL-7). */
import { type NodeId, SILENT_LOG } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, SHOVEL_PROGRESS } from '@warren/model'
import { NODE_CLOCK, NODE_RANDOM, NODE_TIMERS } from '@warren/platform'
import { readShovel, Shovels } from '@warren/shovel'
import { until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'
import { addMember, nodeUp, Replica } from '../../../model/src/metadata.arbitrary.ts'
import { startBroker } from '../index.ts'
import { SocketStream } from './socket-stream.ts'

const self = 'a' as NodeId
const PLACE = { component: 'shovel', vhost: '/', name: 's' }
const FULL_AT = 4

/** The source has 10 messages. The destination refuses all but `FULL_AT`, so the shovel stalls there. */
async function stalled(deleteAfter: number | string, isStatic = false) {
  const broker = await startBroker()
  const connection = await connect(broker.url)
  const channel = await connection.createConfirmChannel()
  const publish = (): Promise<void> => {
    for (let i = 0; i < 10; i += 1) channel.sendToQueue('from', Buffer.from('m'))
    return channel.waitForConfirms()
  }
  await channel.assertQueue('from')
  await channel.assertQueue('to', { arguments: { 'x-max-length': FULL_AT, 'x-overflow': 'reject-publish' } })
  await publish()
  const ends = { 'src-uri': broker.url, 'src-queue': 'from', 'dest-uri': broker.url, 'dest-queue': 'to' }
  const definition = { ...ends, 'src-delete-after': deleteAfter }
  const replica = new Replica()
  const featureFlags = FEATURE_FLAG_NAMES
  replica.do({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: '', featureFlags })
  for (const command of [addMember(self), nodeUp(self, 1)]) replica.do({ ...command, featureFlags })
  if (!isStatic) replica.do({ kind: 'setParameter', ...PLACE, value: JSON.stringify(definition) })
  const node = { mayRun: true, mayPropose: true, moved: 0 }
  const start = (): Shovels =>
    new Shovels({
      self,
      timers: NODE_TIMERS,
      clock: NODE_CLOCK,
      random: NODE_RANDOM,
      log: SILENT_LOG,
      dialer: { dial: (address, owner) => new SocketStream(address, owner) },
      memoryOf: () => ({ lease: () => ({ resize() {}, release() {} }), isFull: () => false }),
      staticShovels: isStatic ? [{ name: 's', settings: readShovel(definition) }] : [],
      clusterName: () => 'c',
      metadata: () => replica.metadata,
      mayRun: () => node.mayRun,
      saveProgress: (parameter, done) => {
        if (node.mayPropose) replica.do({ kind: 'setParameter', ...parameter })
        done()
      },
      finished: () => {
        replica.do({ kind: 'clearParameter', ...PLACE })
        scenario.shovels.follow()
      },
    })
  const count = async (queue: string): Promise<number> => (await channel.checkQueue(queue)).messageCount
  const scenario = {
    node,
    replica,
    start,
    publish,
    shovels: start(),
    progress: () => replica.metadata.parameter({ ...PLACE, component: SHOVEL_PROGRESS })?.value,
    stopped: () => until('the source has no consumer', async () => !(await channel.checkQueue('from')).consumerCount),
    /** Empties the destination until the shovel has finished, and returns the number of messages that it has moved. */
    async finish(): Promise<number> {
      await until('the shovel has finished', async () => {
        const isFinished = scenario.shovels.list().length === 0
        node.moved += (await channel.purgeQueue('to')).messageCount
        return isFinished
      })
      return node.moved
    },
  }
  onTestFinished(async () => {
    scenario.shovels.stop()
    await connection.close()
    await broker.stop()
  })
  await until('the destination is full', async () => (await count('to')) === FULL_AT)
  return scenario
}

test.each([10, 'queue-length'])('after a crash, a shovel continues its count of %s', async (deleteAfter) => {
  const scenario = await stalled(deleteAfter)
  await until('the count is stored', () => scenario.progress()?.includes('"left":6') === true)
  scenario.node.mayPropose = false
  scenario.shovels.stop()
  await scenario.stopped()
  await scenario.publish()
  scenario.shovels = scenario.start()
  expect([await scenario.finish(), scenario.progress()]).toEqual([10, undefined])
})

test('a restart by an operator continues the count', async () => {
  const scenario = await stalled(6)
  for (let i = 0; i < 2; i += 1) scenario.shovels.restart('/', 's')
  expect(await scenario.finish()).toBe(6)
})

test.each([
  ['dynamic', false],
  ['static', true],
])('a %s shovel continues its count after its node has paused', async (_, isStatic) => {
  const scenario = await stalled(6, isStatic)
  for (const mayRun of [false, true]) {
    scenario.node.mayRun = mayRun
    scenario.shovels.follow()
    if (!mayRun) await scenario.stopped()
  }
  expect(await scenario.finish()).toBe(6)
})

test('a changed shovel counts from zero, even if the count of its former definition arrives late', async () => {
  const scenario = await stalled(5)
  const { replica } = scenario
  await until('the count is stored', () => scenario.progress()?.includes('"left":1') === true)
  const late = scenario.progress()
  const value = replica.metadata.parameter(PLACE)?.value.replace('after":5', 'after":3')
  scenario.shovels.stop()
  await scenario.stopped()
  replica.do({ kind: 'setParameter', ...PLACE, value })
  expect(scenario.progress(), 'the shovel decides itself which progress applies').toBe(late)
  replica.do({ kind: 'setParameter', ...PLACE, component: SHOVEL_PROGRESS, value: late })
  scenario.shovels = scenario.start()
  expect(await scenario.finish()).toBe(FULL_AT + 3)
  replica.do({ kind: 'setParameter', ...PLACE, component: SHOVEL_PROGRESS, value: late })
  expect(scenario.progress()).toBeUndefined()
})
