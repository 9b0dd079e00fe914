// A node is cut off from the others while somebody looks through it. They are frozen: to it that is a network that loses all.

import { chromiumPath } from '@warren/testkit/browser'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

/** The others have to be missed first, and a question to them has to time out. */
const LATE = { timeout: 90_000 }

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(3)

  test('a node that is cut off says whom it does not reach and since when, until they are back', async () => {
    const { page, console } = tour
    const others = [console.cluster.node(1), console.cluster.node(2)]
    const thaw = (): void => {
      for (const node of others) node.signal('SIGCONT')
    }
    onTestFinished(thaw)
    await tour.open(['cluster'])
    await page.getByText('3 of 3 disc nodes running, quorum available').waitFor()
    const cutAtMs = Date.now()
    for (const node of others) node.signal('SIGSTOP')

    const missed = `cannot reach ${others.map(({ name }) => name).join(', ')}`
    const since = page.getByRole('alert').filter({ hasText: missed }).locator('Time')
    await since.waitFor(LATE)
    const exact = await since.getAttribute('datetime')
    expect(Date.parse(exact ?? '')).toBeGreaterThanOrEqual(cutAtMs)
    await page.getByText('1 of 3 disc nodes reachable: no quorum').waitFor(LATE)
    const members = page.getByRole('table', { name: 'Members' })
    await members.getByRole('row', { name: /paused .* no: required for quorum/ }).waitFor(LATE)
    expect(await members.getByText('unreachable').count()).toBe(2)
    await tour.inspect('cluster cut off')

    await tour.open([])
    await page.getByText(missed).locator(`time[datetime="${exact}"]`).waitFor(LATE)
    await tour.inspect('overview cut off')

    thaw()
    await tour.open(['cluster'])
    await page.getByText('3 of 3 disc nodes running, quorum available').waitFor(LATE)
    await page
      .getByText('cannot reach')
      .first()
      .waitFor({ state: 'detached', ...LATE })
    // A node whose application starts again, for the others had declared it down, refuses meanwhile.
    await page.goto('about:blank')
    expect(tour.complaints.splice(0).filter((complaint) => !complaint.includes('503'))).toEqual([])
  })
})
