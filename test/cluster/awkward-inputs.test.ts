import { runAwkwardInputs } from '@warren/testkit/awkward'
import { expect, test } from 'vitest'

test('no awkward input stops a node, causes an internal error or changes the state over a restart', async () => {
  const { outcomes, problems } = await runAwkwardInputs(3_000, 1)
  expect(problems).toEqual([])
  for (const entryPoint of ['http', 'ctl', 'amqp']) {
    expect(outcomes[`${entryPoint} accepted`]).toBeGreaterThan(20)
    expect(outcomes[`${entryPoint} refused`]).toBeGreaterThan(20)
    // Some commands wait by design, and some inputs delete the vhost that later ones connect to.
    expect(outcomes[`${entryPoint} unanswered`] ?? 0).toBeLessThan(outcomes[`${entryPoint} refused`] ?? 0)
  }
})
