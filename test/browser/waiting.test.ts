// Browsing and moving delayed, retrying and dropped messages, on three nodes with awkward names.
import { readFileSync } from 'node:fs'
import { chromiumPath } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { describe, expect, test } from 'vitest'
import { AWKWARD, ConsoleTour } from './support/console-tour.ts'

const HOUR_MS = 3_600_000

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(3)
  const row = (text: string) =>
    tour.page.getByRole('table', { name: 'Messages' }).getByRole('row').filter({ hasText: text })

  test('delayed messages are listed with their times, and are sent now or cancelled', async () => {
    const { page, form } = tour
    const [exchange, queue] = [`later ${AWKWARD}`, `due ${AWKWARD}`]
    const path = `%2F/${encodeURIComponent(exchange)}`
    await tour.declare(queue)
    await tour.open(['exchanges'], 'form=add')
    await form.getByLabel('Name', { exact: true }).fill(exchange)
    await form.getByLabel('Type').selectOption('x-delayed-message')
    await form.getByRole('button', { name: 'Add exchange' }).click()
    await page.getByRole('link', { name: 'Publish' }).click()
    await tour.console.api('POST', `bindings/%2F/e/${encodeURIComponent(exchange)}/q/${encodeURIComponent(queue)}`, {})
    await form.getByLabel('Body', { exact: true }).fill('by delay')
    await tour.addArgument('Delay', 'Add to Headers')
    await form.getByLabel('Delay', { exact: true }).fill('1 h')
    await form.getByRole('button', { name: 'Publish message' }).click()
    await form.getByText('Published.').waitFor()
    await tour.inspect('publish-delayed')
    const dueMs = Date.now() + 48 * HOUR_MS
    const properties = { headers: { 'x-deliver-at': dueMs } }
    const messages = ['by time', 'unwanted', 'patient'].map((payload) => ({ routing_key: '', payload, properties }))
    await tour.console.api('POST', `exchanges/${path}/messages`, { messages })

    await page.getByRole('link', { name: 'Delayed (4)' }).click()
    const shown = await row('by time').locator('Time').getAttribute('datetime')
    expect(Math.abs(Date.parse(shown ?? '') - dueMs)).toBeLessThan(HOUR_MS)
    await tour.inspect('delayed')
    for (const text of ['by delay', 'by time']) await row(text).getByRole('checkbox').check()
    await page.getByRole('link', { name: 'Send 2 selected' }).click()
    await form.getByText(`Queue '${queue}' will receive 2 messages.`).waitFor()
    await tour.inspect('delayed-send')
    await form.getByRole('button', { name: 'Send messages now' }).click()
    await tour.agree('Send messages now')
    await tour.holds(queue, ['by delay', 'by time'])
    await row('by delay').waitFor({ state: 'detached' })

    await row('unwanted').getByRole('checkbox').check()
    await page.getByRole('link', { name: 'Cancel 1 selected' }).click()
    await form.getByText(/^1 message of .* will be lost/).waitFor()
    await form.getByRole('button', { name: 'Cancel messages' }).click()
    await tour.agree('Cancel messages', exchange)
    await tour.holds(`amq.delayed.${exchange}`, ['patient'])
    await tour.holds(queue, ['by delay', 'by time'])

    await tour.open(['queues', '/', `amq.delayed.${exchange}`])
    await page.getByRole('button', { name: 'Purge' }).waitFor()
    expect(await page.getByRole('button', { name: 'Delete' }).count()).toBe(0)
    await tour.inspect('delayed-queue')
  })

  test('messages in a retry delay are marked and can be retried at once', async () => {
    const { page, form } = tour
    const name = `resting ${AWKWARD}`
    await tour.declare(name, { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': HOUR_MS })
    await tour.publish(name, ['failed', 'failed too'])
    const look = { count: 2, ackmode: 'reject_requeue_true', encoding: 'auto' }
    await tour.console.api('POST', `queues/%2F/${encodeURIComponent(name)}/get`, look)
    await tour.open(['queues', '/', name], 'tab=messages')
    await row('failed too')
      .getByText(/^retry in /)
      .waitFor()
    await page.getByRole('link', { name: 'Retry now' }).click()
    expect(await tour.ctlWords()).toEqual(['end_retry_delays', '-p', '/', name])
    await tour.inspect('pauses')
    await form.getByRole('button', { name: 'Retry now' }).click()
    await form.getByText('2 messages made ready.').waitFor()
    await page.getByRole('link', { name: 'Retry now' }).waitFor({ state: 'detached' })
    expect(await tour.queue(name)).toMatchObject({ messages_ready: 2, messages_delayed: 0 })
  })

  test('dropped messages are counted, browsed and restored, even after the policy is deleted', async () => {
    const { page, form } = tour
    const name = `tight ${AWKWARD}`
    const definition = { 'max-length': 1, 'retain-dropped': 24 * HOUR_MS }
    await tour.declare(name)
    await tour.console.api('PUT', 'policies/%2F/tight', { pattern: '^tight', definition })
    await tour.open(['queues', '/', name])
    await page.getByRole('link', { name: 'Dropped', exact: true }).click()
    await page.getByText('No dropped messages.').waitFor()
    await tour.publish(name, ['first', 'second', 'third'])
    await tour.holds(`amq.dropped.${name}`, ['first', 'second'])
    await page.reload()
    await page.getByText('are retained for 1 d.').waitFor()
    await row('first').getByText('exceeded the length limit').waitFor()
    await tour.inspect('dropped')
    await row('first').getByRole('link').click()
    await form.locator('pre', { hasText: 'first' }).waitFor()
    await tour.inspect('dropped-message')

    await tour.console.api('DELETE', 'policies/%2F/tight')
    await tour.open(['queues', '/', name])
    await page.getByRole('link', { name: 'Dropped (2)' }).click()
    await row('second').getByRole('checkbox').check()
    await page.getByRole('link', { name: 'Restore 1 selected' }).click()
    await form.getByText(`Queue '${name}' will receive 1 message.`).waitFor()
    await tour.inspect('restore')
    await form.getByRole('button', { name: 'Restore messages' }).click()
    await tour.agree('Restore messages')
    await tour.holds(name, ['third', 'second'])
    await row('second').waitFor({ state: 'detached' })
    await tour.inspect('job')

    await page.getByRole('button', { name: 'Close' }).click()
    await page.getByRole('link', { name: 'Restore messages' }).click()
    await tour.console.cluster.node(2).mustCtl(...(await tour.ctlWords()))
    await tour.holds(name, ['third', 'second', 'first'])
  })

  test('deleting an empty queue warns about its retained dropped messages', async () => {
    const { page, console } = tour
    await console.api('PUT', 'policies/%2F/none-fits', {
      pattern: '^none-fits$',
      definition: { 'max-length': 0, 'retain-dropped': 86_400_000 },
    })
    await tour.declare('none-fits')
    await tour.publish('none-fits', ['dropped'])
    await tour.holds('amq.dropped.none-fits', ['dropped'])
    await tour.open(['queues', '/', 'none-fits'])
    await page.getByRole('button', { name: 'Delete', exact: true }).click()
    const question = page.getByRole('dialog')
    await question.getByText(/^1 message of .* will be lost, because the retained dropped messages/).waitFor()
    expect(await question.getByRole('button', { name: 'Delete queue' }).isDisabled()).toBe(true)
    await question.getByRole('button', { name: 'Cancel' }).click()
    await question.waitFor({ state: 'hidden' })
  })

  test('messages found by header are exported, copied and deleted, and the displayed command moves the rest', async () => {
    const { page, form } = tour
    const [name, other] = [`mixed ${AWKWARD}`, `aside ${AWKWARD}`]
    for (const queue of [name, other]) await tour.declare(queue)
    await tour.publish(name, ['bad', '{"id":9007199254740993}'], { [AWKWARD]: 'a=b' })
    await tour.publish(name, ['good'], { [AWKWARD]: 'other' })
    await tour.open(['queues', '/', name], 'tab=messages')
    await page.getByLabel('Header').fill(`${AWKWARD}=a=b`)
    await page.getByRole('main').getByRole('button', { name: 'Search' }).click()
    await page.getByText('2 found').waitFor()
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'Export all' }).click(),
    ])
    expect(download.suggestedFilename()).toMatch(/^mixed[\w.-]+messages\.jsonl$/)
    const lines = readFileSync(await download.path(), 'utf8')
      .trim()
      .split('\n')
    expect(lines.map((line) => JSON.parse(line) as unknown)).toMatchObject([
      { payload: 'bad' },
      { payload: '{"id":9007199254740993}' },
    ])

    await page.getByRole('link', { name: 'Move messages' }).click()
    await form.getByLabel('Destination name').fill(other)
    await form.getByLabel('Copy instead of move').check()
    await form.getByText(`Queue '${other}' will receive 2 messages.`).waitFor()
    await tour.inspect('move')
    await form.getByRole('button', { name: 'Copy messages' }).click()
    await tour.holds(other, ['bad', '{"id":9007199254740993}'])

    await page.getByRole('link', { name: 'Delete messages' }).click()
    await form.getByText(/^2 messages of .* will be lost/).waitFor()
    await form.getByRole('button', { name: 'Delete messages' }).click()
    await page
      .getByRole('dialog')
      .getByText(/^2 messages of .* will be lost/)
      .waitFor()
    await tour.inspect('delete-messages')
    await tour.agree('Delete messages', name)
    await tour.holds(name, ['good'])

    await tour.open(['queues', '/', name], 'tab=messages&key=&contains=good&form=move')
    await form.getByLabel('Destination name').fill(other)
    await tour.console.cluster.node(2).mustCtl(...(await tour.ctlWords()))
    await tour.holds(other, ['bad', '{"id":9007199254740993}', 'good'])
  })

  test('dead-lettered messages show their reason, and are redriven at a limited rate until the job is stopped', async () => {
    const { page, form } = tour
    const [name, dead] = [`jobs ${AWKWARD}`, `dead ${AWKWARD}`]
    for (const queue of [name, dead]) await tour.declare(queue)
    const definition = { 'message-ttl': 0, 'dead-letter-exchange': '', 'dead-letter-routing-key': dead }
    await tour.console.api('PUT', 'policies/%2F/deadly', { pattern: '^jobs', definition })
    await tour.publish(name, ['1', '2'])
    await tour.holds(dead, ['1', '2'])
    await tour.console.api('DELETE', 'policies/%2F/deadly')
    await tour.open(['queues', '/', dead], 'tab=messages&form=move')
    await page.getByText(`${name}: expired`).first().waitFor({ state: 'attached' })
    await form.getByLabel('Rate limit').fill('0.001')
    await form.getByText(`Queue '${name}' will receive 2 messages.`).waitFor()
    await form.getByRole('button', { name: 'Move messages' }).click()
    await tour.agree('Move messages')
    await tour.holds(name, ['1'])
    await form.getByRole('button', { name: 'Stop' }).click()
    await form.getByText('stopped').waitFor()
    await tour.holds(dead, ['2'])
    await form.getByRole('link', { name: 'All jobs' }).click()
    await page.getByRole('row', { name: /dead .* original queue stopped 1 of 2 guest/ }).waitFor()
    await tour.inspect('jobs')
  })

  test('a late response to an earlier search is ignored', async () => {
    const { page } = tour
    await tour.declare('late')
    await tour.publish('late', [...Array.from({ length: 60 }, String), 'needle'])
    await tour.open(['queues', '/', 'late'], 'tab=messages')
    await page.getByText('50 of 61 messages').waitFor()
    // Delays the next response. `release()` resolves once the page has rendered it.
    await page.evaluate(`{
      const own = fetch
      window.fetch = async (path, options) => {
        if (!path.includes('/messages?')) return own(path, options)
        window.fetch = own
        const text = await (await own(path, options)).text()
        return new Promise((answer) => {
          window.release = () => new Promise((drawn) => answer({
            ok: true,
            headers: new Headers(),
            text: async () => (requestAnimationFrame(() => requestAnimationFrame(drawn)), text),
          }))
        })
      }
    }`)
    await page.getByRole('button', { name: 'Load more' }).click()
    await until('the answer is held', async () => (await page.evaluate('typeof release')) === 'function')
    await page.getByLabel('Contains').fill('needle')
    await page.getByLabel('Contains').press('Enter')
    await page.getByText(', 1 found').waitFor()
    await page.evaluate('release()')
    expect(await page.locator('tbody tr').count()).toBe(1)
  })

  test('paging through a long queue keeps at most 200 rows', async () => {
    const { page } = tour
    await tour.declare('long')
    await tour.publish(
      'long',
      Array.from({ length: 260 }, (_, number) => `n${number}.`),
    )
    await tour.open(['queues', '/', 'long'], 'tab=messages')
    for (const count of [50, 100, 150, 200, 250]) {
      await page.getByText(`${count} of 260 messages`).waitFor()
      await page.getByRole('button', { name: 'Load more' }).click()
    }
    await row('n259.').waitFor()
    expect(await page.locator('tbody tr').count()).toBe(200)
  })
})
