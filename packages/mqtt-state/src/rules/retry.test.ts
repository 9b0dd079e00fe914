import { expect, test, vi } from 'vitest'
import { FakeNode } from '../../test-support/fake-node.ts'
import { propose, retry } from './retry.ts'

test('an operation that keeps failing is repeated less often, and then times out', () => {
  const node = new FakeNode()
  const [attempt, failed] = [vi.fn((again) => again()), vi.fn()]

  retry(node.broker, { subject: 'queue', isWanted: () => true, failed }, attempt)
  node.pass(21_000)

  expect(failed.mock.calls).toEqual([[{ kind: 'timedOut', subject: 'queue' }]])
  expect(attempt.mock.calls.length).toBeGreaterThan(1)
  expect(attempt.mock.calls.length).toBeLessThan(100)
})

test.each(['unavailable', 'outcomeUnknown', 'homeNodeDown', 'inequivalentArgument'])(
  'a proposal that fails with %s is repeated',
  (kind) => {
    const metadata = { propose: (_command, done) => done({ ok: false, error: { kind } }) }
    const again = vi.fn()

    propose({ metadata }, {}, { again, failed: () => {} }, () => {})

    expect(again).toHaveBeenCalledTimes(1)
  },
)
