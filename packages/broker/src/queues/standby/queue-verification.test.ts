/** Damage on a standby member's disk, on whole brokers in memory. */
import { expect, test } from 'vitest'
import { STANDBY, StandbyCluster } from '../../../test-support/standby-cluster.ts'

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
