// Diagnosing a queue, browsing messages and previewing routes, with awkward names.
import { gzipSync } from 'node:zlib'
import { chromiumPath, signIn, type Visit, visit } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { type ConsoleCluster, startConsole } from './support/console-cluster.ts'

const NAME = `<b>x</b> "ünï"/%2F 'q' ب🐇`
const PART = encodeURIComponent(NAME)
/** A payload that would run a script if it were rendered as markup. */
const PAGE = `<!doctype html><script>document.title='owned'</script><img src=x onerror="document.title='owned'">`

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  let console: ConsoleCluster
  let visited: Visit
  let base = ''
  beforeAll(async () => {
    console = await startConsole(3)
    base = console.bases[0] ?? ''
    await console.api('PUT', `queues/%2F/${PART}`, { durable: true })
    await console.api('PUT', `exchanges/%2F/${PART}`, { type: 'topic', durable: true })
    await console.api('POST', `bindings/%2F/e/${PART}/q/${PART}`, { routing_key: `${NAME}.*` })
    visited = await visit(base)
    await signIn(visited.page, base)
  })
  afterAll(async () => {
    await visited?.close()
    await console?.cluster.close()
  })
  beforeEach(() => {
    visited.complaints.length = 0
  })
  const publish = (payload: string, more: Record<string, unknown> = {}): Promise<unknown> =>
    console.api('POST', 'exchanges/%2F/amq.default/publish', {
      routing_key: NAME,
      properties: {},
      payload,
      payload_encoding: 'string',
      ...more,
    })

  test('names are always rendered as text', async () => {
    const { page } = visited
    const places = [
      ...['queues', `queues/%2F/${PART}`, `queues/%2F/${PART}?tab=routes`, 'exchanges', `exchanges/%2F/${PART}`],
      ...[`exchanges/%2F/${PART}?form=publish`, 'queues?name=ün', ''],
    ]
    await publish('one that waits')
    for (const place of places) {
      await page.goto(`${base}#/${place}`)
      await page.getByText('<b>x</b>').first().waitFor()
      expect(await page.locator('main b', { hasText: /^x$/ }).count()).toBe(0)
    }
    expect(visited.complaints).toEqual([])
  })

  test('an HTML payload is shown as text', async () => {
    const { page } = visited
    await publish(PAGE, { properties: { content_type: 'text/html', headers: { [PAGE]: PAGE } } })
    await page.goto(`${base}#/queues/%2F/${PART}?tab=messages&order=desc`)
    await page.getByRole('table', { name: 'Messages' }).getByRole('link').first().click()
    const panel = page.getByRole('complementary')
    await panel.locator('pre', { hasText: '<!doctype html>' }).waitFor()
    await expect.poll(() => page.title()).toContain('ünï')
    const [download] = await Promise.all([page.waitForEvent('download'), panel.getByText('Download').click()])
    expect(download.suggestedFilename()).toMatch(/^message-\d+\.bin$/)
    expect(visited.complaints).toEqual([])
  })

  test('messages are searched and read without being consumed, with exact numbers', async () => {
    const { page } = visited
    for (let number = 0; number < 120; number += 1)
      await publish(`{"id":9007199254740993,"price":1.0,"n":"n${number}."}`)
    await page.goto(`${base}#/queues/%2F/${PART}?tab=messages`)
    await page.getByLabel('Contains').fill('n77.')
    await page.getByRole('main').getByRole('button', { name: 'Search' }).click()
    await page.getByText('1 found').waitFor()
    await page.getByRole('table', { name: 'Messages' }).getByRole('link').click()
    const body = page.getByRole('complementary').locator('pre')
    await body.waitFor()
    expect(await body.textContent()).toBe('{\n  "id": 9007199254740993,\n  "price": 1.0,\n  "n": "n77."\n}')
    const address = page.url()
    await page.reload()
    await body.waitFor()
    expect(page.url()).toBe(address)
    const queue = (await console.api('GET', `queues/%2F/${PART}`)) as {
      readonly message_stats?: Record<string, number>
    }
    expect(queue.message_stats?.['deliver_get'] ?? 0).toBe(0)
  })

  test('a large body is truncated until requested, can be shown as hex, and is copied exactly', async () => {
    const { page } = visited
    const body = `${'x'.repeat(60_000)}the end`
    await publish(body)
    await page.goto(`${base}#/`)
    await page.getByRole('table', { name: 'Messages' }).waitFor({ state: 'detached' })
    await page.goto(`${base}#/queues/%2F/${PART}?tab=messages&order=desc`)
    await page.getByRole('table', { name: 'Messages' }).getByRole('link').first().click()
    const panel = page.getByRole('complementary')
    await panel.getByText('The first 48.8 KiB of 58.6 KiB.').waitFor()
    await panel.getByRole('button', { name: 'Show more' }).click()
    await panel.locator('pre', { hasText: 'the end' }).waitFor()
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
    await panel.getByRole('button', { name: 'Copy', exact: true }).click()
    await panel.getByText('Copied.').waitFor()
    expect(await page.evaluate('navigator.clipboard.readText()')).toBe(body)
    await panel.getByRole('button', { name: 'hex' }).click()
    await panel.locator('pre', { hasText: '78 78 78 78' }).waitFor()
  })

  test('a compressed body is decompressed on request', async () => {
    const { page } = visited
    const packed = gzipSync('{"packed":true}').toString('base64')
    await publish(packed, { payload_encoding: 'base64', properties: { content_encoding: 'gzip' } })
    await page.goto(`${base}#/`)
    await page.getByRole('table', { name: 'Messages' }).waitFor({ state: 'detached' })
    await page.goto(`${base}#/queues/%2F/${PART}?tab=messages&order=desc`)
    await page.getByRole('table', { name: 'Messages' }).getByRole('link').first().click()
    await page.getByRole('button', { name: 'Decompress' }).click()
    await page.locator('pre', { hasText: '"packed": true' }).waitFor()
  })

  test('a queue page starts with its diagnosis', async () => {
    const { page } = visited
    await page.goto(`${base}#/queues/%2F/${PART}`)
    await page.getByText(/^No consumers, \d+ messages ready/).waitFor()
    await page.goto(`${base}#/`)
    await page.getByRole('region', { name: 'Findings' }).getByText('no consumers').waitFor()
    expect(visited.complaints).toEqual([])
  })

  test('the publish form previews the routing', async () => {
    const { page } = visited
    await page.goto(`${base}#/exchanges/%2F/${PART}?form=publish`)
    const preview = page.getByRole('region', { name: 'Routing preview' })
    await preview.getByText('The message is unroutable.').waitFor()
    await preview.getByText('Bindings that do not match').waitFor()
    await page.getByRole('complementary').getByLabel('Routing key').fill(`${NAME}.eu`)
    await preview.getByText('accepts the message').waitFor()
    expect(visited.complaints).toEqual([])
  })
  test('dead-lettered messages are redriven after a preview', async () => {
    const { page } = visited
    for (const name of ['jobs', 'dead']) await console.api('PUT', `queues/%2F/${name}`, { durable: true })
    const tight = { 'max-length': 1, 'dead-letter-exchange': '', 'dead-letter-routing-key': 'dead' }
    await console.api('PUT', 'policies/%2F/tight', { pattern: '^jobs$', definition: tight })
    for (const payload of ['1', '2', '3']) await publish(payload, { routing_key: 'jobs' })
    const count = async (name: string): Promise<unknown> =>
      ((await console.api('GET', `queues/%2F/${name}`)) as { readonly messages?: number }).messages
    await until('two have died', async () => (await count('dead')) === 2)
    await console.api('DELETE', 'policies/%2F/tight')
    await page.goto(`${base}#/queues/%2F/dead?tab=messages&form=move`)
    const form = page.getByRole('complementary')
    await form.getByLabel('Destination', { exact: true }).selectOption({ label: 'Original queue (redrive)' })
    await form
      .getByRole('region', { name: 'Move preview' })
      .getByText("Queue 'jobs' will receive 2 messages.")
      .waitFor()
    expect(await count('dead')).toBe(2)
    await form.getByRole('button', { name: 'Move messages' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Move messages' }).click()
    await form.getByText('2 of 2').waitFor()
    await until('all are back', async () => (await count('jobs')) === 3)
    await form.getByRole('link', { name: 'All jobs' }).click()
    await page.getByRole('row', { name: /dead/ }).getByText('done').waitFor()
    expect(visited.complaints).toEqual([])
  })

  test('a message is published again with its headers, after a change', async () => {
    const { page } = visited
    await console.api('PUT', 'queues/%2F/jobs', { durable: true })
    await publish('original', { routing_key: 'jobs', properties: { headers: { tries: 3 }, message_id: 'm1' } })
    await page.goto(`${base}#/queues/%2F/jobs?tab=messages&contains=original`)
    await page.getByRole('table', { name: 'Messages' }).getByRole('link').first().click()
    await page.getByRole('button', { name: 'Republish' }).click()
    await page.getByLabel('Body', { exact: true }).fill('second')
    await page.getByRole('button', { name: 'Publish message' }).click()
    await page.getByText('Published.').waitFor()
    const found = await console.api('GET', 'queues/%2F/jobs/messages?contains=second')
    expect(found).toMatchObject({
      items: [{ payload: 'second', properties: { headers: { tries: 3 }, message_id: 'm1' } }],
    })
  })
  test('the page of a missing object suggests similar names', async () => {
    const { page } = visited
    await console.api('PUT', 'queues/%2F/invoices.2027', { durable: true })
    await page.goto(`${base}#/queues/%2F/invoices.2026`)
    await page.getByText('Not found: queue invoices.2026.').waitFor()
    await page.getByRole('alert').getByRole('link', { name: 'invoices.2027' }).click()
    await page.getByRole('heading', { name: 'invoices.2027' }).waitFor()
  })

  test('a proxy that decodes %2F is named', async () => {
    const { page } = visited
    await page.route('**/api/**', (route) => {
      const url = route.request().url()
      return url.includes('%2F')
        ? route.fulfill({ status: 404, json: { error: 'Object Not Found' } })
        : route.continue()
    })
    await page.reload()
    await page.getByText('decodes %2F').waitFor()
    await page.unrouteAll({ behavior: 'ignoreErrors' })
  })
})
