import { promisesSettled } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import { scriptedDependencies } from '../../test-support/scripted-dependencies.ts'
import { CopyVerifier } from './copy-verifier.ts'

/** Each pass reads 5 bytes, and ends with the next of `results`. */
function verifying(results) {
  const dependencies = scriptedDependencies({ switchover: { begunAt: 7 } })
  const verification = vi.fn(() => ({
    async *pass() {
      yield 5
      return results.shift()
    },
  }))
  const nextSlice = vi.fn(async () => {})
  const verifier = new CopyVerifier({ ...dependencies, stores: [{ verification }], nextSlice })
  const verify = async (begunAt = 7) => {
    const responses = dependencies.receive({ begunAt, incarnation: 1 })
    await promisesSettled()
    return responses[0].isVerified
  }
  return { ...dependencies, verifier, verification, nextSlice, verify }
}

test('the passes of a switchover share their progress, and only a changed result is logged', async () => {
  const { verify, verification, log, time } = verifying([false, false, true, true])
  for (const expected of [false, false, true, true]) expect(await verify()).toBe(expected)

  expect(verification).toHaveBeenCalledTimes(1)
  expect(log.warn).toHaveBeenCalledTimes(1)
  expect(log.info.mock.calls.slice(1)).toEqual([[expect.stringContaining('intact'), { bytes: 15 }]])
  expect(time.pendingTimers).toBe(0)
})

test('nothing is read for another switchover', async () => {
  const { verify, verification } = verifying([true])

  expect(await verify(6)).toBe(false)
  expect(verification).not.toHaveBeenCalled()
})

test('a stop ends the pass at its next slice, without a report of damage', async () => {
  const { verify, verifier, nextSlice, log } = verifying([true])
  nextSlice.mockImplementation(async () => verifier.stop())

  expect(await verify()).toBe(false)
  expect(log.warn).not.toHaveBeenCalled()
})

test('a verified site is no obstacle', async () => {
  const { verifier, answer } = verifying([])
  const verified = verifier.isSiteVerified(7)
  answer({ isVerified: true })

  expect(await verified).toBe(true)
  expect(verifier.obstacle).toBeUndefined()
})
