import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { type FederationParts, LinkRun, type LinkSubject } from './link-run.ts'

test('a run that is interrupted while it rests leaves no timer behind', async () => {
  const timers = new ManualTime()
  const subject = { upstream: { name: 'there' }, policy: 'all' } as LinkSubject // It does not connect.
  await new Promise((interrupted) => {
    const run = new LinkRun(subject, { timers } as unknown as FederationParts, { running: () => {}, interrupted })
    run.watch(run.sleep(60_000))
    run.watch(Promise.reject(new Error('the upstream has gone')))
  })
  expect(timers.pendingTimers).toBe(0)
})
