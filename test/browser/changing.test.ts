// Changing queues in place, and Warren-specific arguments, on three nodes with awkward names.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { chromiumPath } from '@warren/testkit/browser'
import { describe, expect, test } from 'vitest'
import { AWKWARD, ConsoleTour } from './support/console-tour.ts'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(3)
  const addRule = async (title: string, value: string): Promise<void> => {
    await tour.addArgument(title)
    await tour.form.getByLabel(title, { exact: true }).fill(value)
  }

  test('a queue gets another name, type and arguments, and keeps its messages', async () => {
    const { page, form } = tour
    const [old, fresh] = [`old ${AWKWARD}`, `new ${AWKWARD}`]
    await tour.declare(old, { 'x-max-priority': 5, 'x-expires': 3_600_000 })
    await tour.publish(old, ['one', 'two'])
    await tour.open(['queues', '/', old])
    await page.getByRole('link', { name: 'Edit', exact: true }).click()
    await form.getByLabel('Name', { exact: true }).fill(fresh)
    await form.getByLabel('Type').selectOption('quorum')
    await form.getByRole('button', { name: 'Save queue' }).click()
    await form.getByRole('alert').getByText('Quorum queues do not support x-max-priority.').waitFor()
    await form.getByRole('button', { name: 'Remove x-max-priority' }).click()
    await addRule('Message TTL', '2 h')
    await tour.inspect('change')
    const words = await tour.ctlWords()
    expect(words.slice(0, 8)).toEqual(['change_queue', '-p', '/', old, '--name', fresh, '--type', 'quorum'])
    await form.getByRole('button', { name: 'Save queue' }).click()
    await page.getByRole('heading', { level: 1, name: fresh }).waitFor()
    await page.getByText('Former names').waitFor()
    const changed = await tour.queue(fresh)
    expect(changed).toMatchObject({ type: 'quorum', former_names: [old] })
    expect(changed['arguments']).toEqual({
      'x-queue-type': 'quorum',
      'x-expires': 3_600_000,
      'x-message-ttl': 7_200_000,
    })
    await tour.holds(fresh, ['one', 'two'])

    await tour.open(['queues', '/', old], 'form=change')
    await page.getByRole('heading', { level: 1, name: fresh }).waitFor()
    await form.getByLabel('Forget former names and arguments').check()
    await form.getByRole('button', { name: 'Save queue' }).click()
    await form.waitFor({ state: 'detached' })
    expect(await tour.queue(fresh)).not.toHaveProperty('former_names')
  })

  test('a change that drops messages needs a confirmation, and the limit is shown with its usage', async () => {
    const { page, form } = tour
    const name = `full ${AWKWARD}`
    await tour.declare(name)
    await tour.publish(name, ['1', '2', '3'])
    await tour.open(['queues', '/', name], 'form=change')
    await addRule('Max length', '1')
    await form.getByRole('button', { name: 'Save queue' }).click()
    const question = page.getByRole('dialog')
    await question.getByText(/^2 messages of .* will be lost/).waitFor()
    await question.getByText(/^in vhost \/ of cluster ./).waitFor()
    await tour.inspect('change-question')
    await tour.holds(name, ['1', '2', '3'])
    await question.getByRole('textbox').fill(name)
    await question.getByRole('button', { name: 'Save queue' }).click()
    await tour.holds(name, ['3'])
    await page.locator('.meter', { hasText: '1 of 1' }).waitFor()
  })

  test('a rename that brings a queue under a length limit needs a confirmation', async () => {
    const { page, form } = tour
    await tour.console.api('PUT', 'policies/%2F/tight', { pattern: '^tight$', definition: { 'max-length': 1 } })
    await tour.declare('loose')
    await tour.publish('loose', ['1', '2', '3'])
    await tour.open(['queues', '/', 'loose'], 'form=change')
    await form.getByRole('heading', { name: 'Edit loose' }).waitFor()
    await form.getByLabel('Name', { exact: true }).fill('tight')
    await form.getByRole('button', { name: 'Save queue' }).click()
    const question = page.getByRole('dialog')
    await question.getByText(/^2 messages of .* will be lost/).waitFor()
    await question.getByRole('textbox').fill('loose')
    await question.getByRole('button', { name: 'Save queue' }).click()
    await page.getByRole('heading', { level: 1, name: 'tight' }).waitFor()
    await question.waitFor({ state: 'hidden' })
    await tour.holds('tight', ['3'])
  })

  test('a queue is spread by a header, counts its groups, and is joined again by the command that is shown', async () => {
    const { page, form } = tour
    const name = `line ${AWKWARD}`
    await tour.declare(name, { 'x-single-active-consumer': true })
    for (const customer of ['ann', 'bob', 'ann']) await tour.publish(name, [customer], { [AWKWARD]: customer })
    await tour.open(['queues', '/', name])
    await page.getByRole('link', { name: 'Spread over consumers' }).click()
    await form.getByLabel('Header', { exact: true }).fill(AWKWARD)
    await tour.inspect('spread')
    await form.getByRole('button', { name: 'Spread queue' }).click()
    await page.locator('.stats > div', { hasText: /^Groups2/ }).waitFor()
    await page.getByRole('link', { name: 'Undo spread' }).click()
    const words = await tour.ctlWords()
    await tour.inspect('join')
    await tour.console.cluster.node(2).mustCtl(...words)
    await page.getByRole('link', { name: 'Spread over consumers' }).click()

    await form.getByLabel('Preserve order by').selectOption('routing-key')
    await form.getByRole('button', { name: 'Spread queue' }).click()
    await page.getByRole('link', { name: 'Undo spread' }).click()
    await form.getByRole('button', { name: 'Restore single order' }).click()
    await page.getByRole('link', { name: 'Spread over consumers' }).waitFor()
    expect((await tour.queue(name))['arguments']).toEqual({ 'x-single-active-consumer': true })
  })

  test('a queue that was declared with groups offers neither to spread nor to join', async () => {
    const { page } = tour
    await tour.declare('grouped', { 'x-message-group-key': 'customer' })
    const asked = page.waitForResponse(/grouped\/spread$/)
    await tour.open(['queues', '/', 'grouped'])
    expect(await (await asked).json()).toEqual({ spread: false })
    await page.getByRole('link', { name: 'Edit', exact: true }).waitFor()
    expect(await page.getByRole('link', { name: /^(?:Spread over consumers|Undo spread)$/ }).count()).toBe(0)
  })

  test('a policy sets retries, retention, deduplication and tracing, and the queue counts duplicates', async () => {
    const { page, form } = tour
    const name = `ruled ${AWKWARD}`
    await tour.declare(name)
    await tour.open(['policies'], 'form=add')
    await form.getByLabel('Name', { exact: true }).fill(AWKWARD)
    await form.getByLabel('Pattern').fill('^ruled')
    for (const label of ['Delayed retry', 'Message deduplication']) await tour.addArgument(label)
    await addRule('Minimum retry delay', '1 s')
    await addRule('Maximum retry delay', '1 min')
    await addRule('Retry delay multiplier', '2')
    await addRule('Dropped message retention', '1 d')
    await addRule('Dropped message size limit', '1 MiB')
    await addRule('Deduplication cache TTL', '10 min')
    await addRule('Deduplication cache size', '1000')
    await addRule('Trace sampling rate', '0.1')
    await tour.inspect('policy-rules')
    await form.getByRole('button', { name: 'Add policy' }).click()
    await form.waitFor({ state: 'detached' })
    expect((await tour.queue(name))['effective_policy_definition']).toEqual({
      'delayed-retry-type': 'all',
      'delayed-retry-min': 1_000,
      'delayed-retry-max': 60_000,
      'delayed-retry-multiplier': 2,
      'retain-dropped': 86_400_000,
      'retain-dropped-bytes': 1_048_576,
      'x-message-deduplication': true,
      'x-cache-ttl': 600_000,
      'x-cache-size': 1_000,
      'trace-sampling-rate': 0.1,
    })
    await tour.publish(name, ['once', 'twice'], { 'x-deduplication-header': 'id' })
    await tour.open(['queues', '/', name])
    await page.locator('.stats > div', { hasText: /^Duplicates11 ID cached/ }).waitFor()
    await tour.inspect('queue-with-rules')
  })

  test('a deduplication exchange is added and discards a duplicate', async () => {
    const { page, form } = tour
    const name = `once ${AWKWARD}`
    await tour.declare('receipts')
    await tour.open(['exchanges'], 'form=add')
    await form.getByLabel('Name', { exact: true }).fill(name)
    await form.getByLabel('Type').selectOption('x-message-deduplication')
    await form.getByRole('button', { name: 'Add exchange' }).click()
    await page.getByRole('link', { name: 'Publish' }).click()
    await tour.console.api('POST', `bindings/%2F/e/${encodeURIComponent(name)}/q/receipts`, {})
    await tour.addArgument('Deduplication ID', 'Add to Headers')
    await form.getByLabel('Deduplication ID').fill('7')
    for (const [body, word] of [
      ['first', 'Published.'],
      ['second', 'Published 2 messages'],
    ] as const) {
      await form.getByLabel('Body', { exact: true }).fill(body)
      await form.getByRole('button', { name: 'Publish message' }).click()
      await form.getByText(word).waitFor()
    }
    await tour.holds('receipts', ['first'])
  })

  test('the HTTP examples publish, fetch and acknowledge as shown', async () => {
    const { page } = tour
    const name = `plain ${AWKWARD}`
    await tour.declare(name)
    await tour.open(['queues', '/', name], 'tab=clients')
    await page.getByRole('heading', { name: 'Publish and consume over HTTP' }).waitFor()
    await tour.inspect('plain-http')
    const [publish = '', take = '', acknowledge = ''] = await page.locator('main pre').allTextContents()
    const run = async (line: string): Promise<Record<string, unknown>> => {
      const typed = line.replace('curl -u guest ', "curl -s --noproxy '*' -u guest:guest ")
      return JSON.parse((await promisify(execFile)('sh', ['-c', typed])).stdout) as Record<string, unknown>
    }
    expect(await run(publish)).toMatchObject({ confirmed: 1 })
    const taken = await run(take)
    expect(taken).toMatchObject({ messages: [{ payload: 'hello' }] })
    expect(await run(acknowledge.replace('TOKEN', String(taken['token'])))).toEqual({ left: 0 })
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
    await page.getByRole('button', { name: 'Copy' }).first().click()
    await page.getByRole('button', { name: 'Copied' }).waitFor()
    expect(await page.evaluate('navigator.clipboard.readText()')).toBe(publish)
  })
})
