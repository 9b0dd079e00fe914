import { expect, test } from 'vitest'
import { ReplicaVerification } from './replica-verification.ts'

/** A standby replica of node s. A verification of its log reads 100 bytes, and nothing in later passes. */
function replicaOf({ isRead = true, damaged = [] } = {}) {
  const verification = () => {
    const unread = [100]
    return {
      async *pass() {
        yield* unread.splice(0)
        return isRead
      },
    }
  }
  return { record: { standby: 's' }, log: { damaged, verification }, repair: { isLost: ({ isLost }) => isLost } }
}

const verificationOf = (...replicas) =>
  new ReplicaVerification('s', new Map(replicas.map((replica, uid) => [uid, { replica }])))

async function finish(pass: AsyncGenerator<number, boolean>) {
  const slices: number[] = []
  for (let step = await pass.next(); ; step = await pass.next()) {
    if (step.done) return { isIntact: step.value, slices }
    slices.push(step.value)
  }
}

test.each([
  ['is intact', true, replicaOf()],
  ['has damage that no replica can repair', true, replicaOf({ damaged: [{ isLost: true }] })],
  ['has damage that may be repaired', false, replicaOf({ damaged: [{ isLost: true }, { isLost: false }] })],
  ['cannot be read', false, replicaOf({ isRead: false })],
  ['has no open log', false, { ...replicaOf(), log: undefined }],
])('if a replica %s, the result is %s (COPYCHECK-4)', async (_, isIntact, replica) => {
  expect(await finish(verificationOf(replica, replicaOf()).pass())).toMatchObject({ isIntact })
})

test('a stream that is deleted during the pass does not fail it', async () => {
  const replica = replicaOf({ isRead: false })
  const pass = verificationOf(replica).pass()
  await pass.next()

  replica.record = undefined

  expect(await finish(pass)).toMatchObject({ isIntact: true })
})

test('only standby replicas are read, and each only once', async () => {
  const verification = verificationOf(replicaOf(), { ...replicaOf(), record: {} })
  expect((await finish(verification.pass())).slices).toEqual([100])
  expect((await finish(verification.pass())).slices).toEqual([])
})

test('a pass over many streams yields although it reads nothing', async () => {
  const { slices } = await finish(verificationOf(...Array(1_000).fill({})).pass())
  expect(slices).toContain(0)
})
