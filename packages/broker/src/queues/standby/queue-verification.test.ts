/** Damage on a standby member's disk, on whole brokers in memory. */
import { expect, test } from 'vitest'
import { STANDBY, StandbyCluster } from '../../../test-support/standby-cluster.ts'
import { QueueVerification } from './queue-verification.ts'

/** A message's body, and the byte that ends its frame. */
const BODY_FRAME_BYTES = 33

async function withMessages() {
  const cluster = await StandbyCluster.withStandby()
  const uid = await cluster.declare('q', 'a')
  await cluster.send(uid, 5)
  const { disk, messageLog } = cluster.node(STANDBY)

  /** Overwrites the start of the body. With `previous`, it also overwrites everything since the end of that message. */
  const damage = (text, previous?) => {
    const bytes = [...disk.files.values()].find((file) => file.includes(`${text} `))
    const at = bytes.indexOf(`${text} `)
    const from = previous === undefined ? at : bytes.indexOf(`${previous} `) + BODY_FRAME_BYTES
    bytes.fill(0, from, at + text.length)
  }
  const run = async (pass) => {
    const steps = []
    const readAll = async () => {
      while (steps.at(-1)?.done !== true) steps.push(await pass.next())
    }
    void readAll()
    while (steps.at(-1)?.done !== true) await cluster.flow()
    return steps.at(-1).value
  }
  return { cluster, uid, messageLog, damage, run }
}

test.each([
  ['body', undefined],
  ['whole record', 'm1'],
])('a message with a damaged %s is copied again (REPAIR-6)', async (_, previous) => {
  const { cluster, messageLog, damage, run } = await withMessages()
  damage('m2', previous)
  await run(messageLog.verification().pass())
  expect(messageLog.damage.hasAny, 'found').toBe(true)

  await cluster.pass(3_000)
  expect(messageLog.damage.hasAny, 'repaired').toBe(false)
  expect(messageLog.liveMessages).toBe(5)
})

test('a damaged message that the leader has settled causes one session, and is then released (REPAIR-5)', async () => {
  const { cluster, uid, messageLog, damage, run } = await withMessages()
  await cluster.consume(uid, 1)
  damage('m0')
  await run(messageLog.verification().pass())
  const gapsBefore = cluster.feeds().reportNow().gaps

  await cluster.pass(5_000)
  expect(cluster.feeds().reportNow().gaps).toBe(gapsBefore + 1)
  expect(await cluster.release()).toMatchObject({ isClean: true })
  expect(cluster.copied(uid)).toBe(4)
})

test('passes fail from the finding of damage until its repair (COPYCHECK-3)', async () => {
  const { cluster, damage, run } = await withMessages()
  const verification = cluster.standby.verification()
  damage('m2')
  cluster.network.break('a', STANDBY)
  expect(await run(verification.pass()), 'found').toBe(false)
  expect(await run(verification.pass()), 'not repaired').toBe(false)

  await cluster.reconnect()
  await cluster.pass(1_000)
  expect(await run(verification.pass()), 'repaired').toBe(true)
})

/** One pass over a log with known damage, and replicas of 60,000 messages with these numbers of damaged ones. */
async function passOver(damagedCounts, isRead = true) {
  const repaired = []
  async function* readLog() {
    yield 100
    return isRead
  }
  const pass = new QueueVerification({
    messageLog: { damage: { hasAny: true }, verification: () => ({ pass: readLog }) },
    turn: { sliceMessages: 100_000 },
    damageCount: 1,
    copies: () => damagedCounts.map((_, uid) => ({ uid })),
    replicaOf: ({ uid }) => ({ size: 60_000, undamagedRuns: () => ({ total: 60_000 - damagedCounts[uid] }) }),
    repair: (uid) => repaired.push(uid),
  }).pass()

  const steps = []
  let step = await pass.next()
  for (; !step.done; step = await pass.next()) steps.push(step.value)
  return { isIntact: step.value, repaired, steps }
}

test.each([
  ['succeeds despite damage outside the replicas', [0, 0], true, { isIntact: true, repaired: [] }],
  ['fails and repairs a damaged replica', [0, 1], true, { isIntact: false, repaired: [1] }],
  ['fails if the log was not read completely', [0], false, { isIntact: false }],
  ['pauses after each slice of replicas', [0, 0, 0, 0], true, { steps: [0, 0, 100] }],
])('a pass %s (COPYCHECK-3)', async (_, damagedCounts, isRead, expected) => {
  expect(await passOver(damagedCounts, isRead)).toMatchObject(expected)
})
