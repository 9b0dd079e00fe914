// What the console does between sending a change and receiving its response.
import { chromiumPath } from '@warren/testkit/browser'
import type { Route } from 'playwright-core'
import { afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

/** The default refresh interval, which doubles after a slow response. */
const POLL_MS_MAX = 10_000

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(1)
  beforeAll(async () => {
    await tour.page.clock.install()
    await tour.page.reload()
  })
  afterEach(() => tour.page.unrouteAll({ behavior: 'ignoreErrors' }))

  /** Holds the next matching request. Playwright's `times` would release it when the handler expires. */
  async function holdNext(method: string, url: string | RegExp): Promise<{ readonly held: Promise<Route> }> {
    const { promise: held, resolve } = Promise.withResolvers<Route>()
    let isHolding = false
    await tour.page.route(url, async (route) => {
      if (isHolding || route.request().method() !== method) return route.fallback()
      isHolding = true
      resolve(route)
    })
    return { held }
  }

  /** Lets the node apply a change, and lets every poll become due before the page receives the response. */
  async function answerLate(change: Route): Promise<void> {
    const response = await change.fetch()
    await tour.page.clock.runFor(POLL_MS_MAX)
    await change.fulfill({ response })
  }

  /** Returns a function that lists the requests which contain `name` and followed the confirmed change. */
  function recordRequests(name: string): () => readonly string[] {
    const urls: string[] = []
    const record = (request) => urls.push(request.url())
    tour.page.on('request', record)
    onTestFinished(() => void tour.page.off('request', record))
    return () =>
      urls.slice(urls.findIndex((url) => url.includes('/confirmed/')) + 1).filter((url) => url.includes(name))
  }

  async function askToDelete(vhost: string): Promise<void> {
    await tour.console.api('PUT', `vhosts/${vhost}`, {})
    await tour.open(['vhosts', vhost])
    await tour.page.getByRole('button', { name: 'Delete' }).click()
    await tour.page.getByRole('dialog').getByRole('textbox').fill(vhost)
  }

  test('a deleted vhost is not requested again', async () => {
    const laterRequests = recordRequests('doomed')
    await askToDelete('doomed')
    const { held } = await holdNext('DELETE', '**/api/confirmed/**')
    await tour.agree('Delete vhost')
    await answerLate(await held)
    await tour.page.getByText('1 vhost', { exact: true }).waitFor()
    expect(laterRequests()).toEqual([])
  })

  test('a poll that the deletion would overtake is cancelled', async () => {
    const { page } = tour
    await askToDelete('overtaken')
    const poll = await holdNext('GET', /api\/vhosts\/overtaken\?/)
    await page.clock.runFor(POLL_MS_MAX)
    const pollRoute = await poll.held
    const deletion = await holdNext('DELETE', '**/api/confirmed/**')
    await tour.agree('Delete vhost')
    const deletionRoute = await deletion.held
    const response = await deletionRoute.fetch()
    await pollRoute.continue()
    const pollResponse = await pollRoute.request().response()
    await deletionRoute.fulfill({ response })
    await page.getByText('1 vhost', { exact: true }).waitFor()
    expect(pollResponse?.status()).toBeUndefined()
  })

  test('a former name is not requested after a form has removed it', async () => {
    const { page, form } = tour
    await tour.declare('forgotten')
    await tour.console.api('POST', 'queues/%2F/forgotten/change', { name: 'renamed' })
    const laterRequests = recordRequests('forgotten')
    await tour.open(['queues', '/', 'forgotten'], 'form=change')
    await form.getByLabel('Forget former names and arguments').check()
    const { held } = await holdNext('POST', '**/api/confirmed/**')
    await form.getByRole('button', { name: 'Save queue' }).click()
    await answerLate(await held)
    await page.waitForURL(/renamed$/)
    await page.getByRole('link', { name: 'Edit', exact: true }).waitFor()
    expect(laterRequests()).toEqual([])
  })

  test('a page that is opened during a change loads, and a page keeps refreshing after a failed change', async () => {
    const { page } = tour
    await askToDelete('kept')
    const first = await holdNext('DELETE', '**/api/confirmed/**')
    await tour.agree('Delete vhost')
    await (await first.held).fulfill({ status: 400, json: { reason: 'Not now.' } })
    await page.getByRole('dialog').getByText('Not now.').waitFor()
    expect(tour.complaints.splice(0)).toEqual([expect.stringMatching(/status of 400.*api\/confirmed\/vhosts\/kept/)])
    for (const description of ['first description', 'second description']) {
      await tour.console.api('PUT', 'vhosts/kept', { description })
      await page.getByText(description).waitFor()
    }

    const second = await holdNext('DELETE', '**/api/confirmed/**')
    await tour.agree('Delete vhost')
    const deletion = await second.held
    await tour.open(['users'])
    await page.getByText('1 user', { exact: true }).waitFor()
    await deletion.continue()
    await page.getByRole('dialog').waitFor({ state: 'detached' })
  })

  test('a late response does not close the next form', async () => {
    const { page, form } = tour
    await tour.open(['cluster'], 'form=name')
    await form.getByLabel('Name', { exact: true }).fill('late-name')
    const { held } = await holdNext('PUT', '**/api/cluster-name')
    await form.getByRole('button', { name: 'Save name' }).click()
    const change = await held
    await page.getByRole('link', { name: 'Set header colour' }).dispatchEvent('click')
    await form.getByLabel('Colour', { exact: true }).waitFor()
    await change.continue()
    await page.locator('.bar').getByText('late-name').waitFor()
    expect(page.url()).toContain('form=colour')
  })
})
