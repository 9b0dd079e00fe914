// The history of changes, and the page of a deleted queue.
import { chromiumPath } from '@warren/testkit/browser'
import { describe, expect, test } from 'vitest'
import { AWKWARD, ConsoleTour } from './support/console-tour.ts'

const PATIENT = { timeout: 30_000 }

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(1)
  const queue = `orders ${AWKWARD}`
  const rows = () => tour.page.getByRole('table', { name: 'Changes' }).locator('tbody').getByRole('row')

  test('the page of a deleted queue says who deleted it, and leads to its history', async () => {
    const { page } = tour
    await tour.declare('other')
    await tour.declare(queue)
    await tour.publish(queue, ['a', 'b'])
    await tour.console.api('DELETE', `queues/%2F/${encodeURIComponent(queue)}`)

    await tour.open(['queues', '/', queue])
    await page.getByText('Deleted by guest (http, 127.0.0.1). It had 2 messages.').waitFor()
    await tour.inspect('deleted queue')
    await page.getByRole('link', { name: 'History of this queue' }).click()
    await expect.poll(() => rows().count(), PATIENT).toBe(2)
    expect(await rows().first().innerText()).toMatch(/delete queue.*orders.*2.*guest.*127\.0\.0\.1/s)
    expect(tour.complaints.splice(0).filter((text) => !text.includes('status of 404'))).toEqual([])
  })

  test('the history is filtered by object, user, action and time', async () => {
    const { page } = tour
    await tour.console.cluster.node(1).mustCtl('delete_queue', 'other')
    await tour.open(['changes'], 'kind=queue')
    await expect.poll(() => rows().count(), PATIENT).toBe(4)
    await tour.inspect('history of changes')

    await page.getByRole('searchbox', { name: 'User' }).fill('rmq-cli')
    await page.keyboard.press('Enter')
    await expect
      .poll(() => rows().allInnerTexts(), PATIENT)
      .toEqual([expect.stringMatching(/delete queue.*other.*ctl: delete_queue/s)])

    await tour.open(['changes'], 'kind=queue')
    await page.getByRole('searchbox', { name: 'Object name' }).fill('other')
    await page.keyboard.press('Enter')
    await page.getByRole('combobox', { name: 'Action' }).selectOption('create')
    await page.getByRole('combobox', { name: 'Time', exact: true }).selectOption('1h')
    await expect
      .poll(() => rows().allInnerTexts(), PATIENT)
      .toEqual([expect.stringMatching(/create queue.*other.*guest/s)])

    await tour.open(['changes'], 'kind=queue&until=1d')
    await page.getByText('No changes match.').waitFor()
    await page.getByRole('button', { name: 'Show the newest changes' }).click()
    await expect.poll(() => rows().count(), PATIENT).toBe(4)
  })
})
