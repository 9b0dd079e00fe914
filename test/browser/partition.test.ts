// The console of a partitioned node. The other nodes are suspended, which looks like total packet loss.

import { chromiumPath } from '@warren/testkit/browser'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

/** Covers failure detection plus the timeout of a peer query. */
const LATE = { timeout: 90_000 }

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(3)

  test('a partitioned node shows which nodes are unreachable and since when, until they return', async () => {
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
    // The other nodes marked this node down, so it refuses requests while its application restarts.
    await page.goto('about:blank')
    expect(tour.complaints.splice(0).filter((complaint) => !complaint.includes('status of 503'))).toEqual([])
  })
})
