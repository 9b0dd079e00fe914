// Everyday actions on queues, exchanges, users and policies.
import { readFileSync } from 'node:fs'
import { chromiumPath, signIn, type Visit, visit } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { type ConsoleCluster, startConsole } from './support/console-cluster.ts'

const hasBrowser = chromiumPath() !== undefined
if (!hasBrowser) console.log('no Chromium on the PATH or in WARREN_CHROMIUM: the console is not tried in a browser')

describe.runIf(hasBrowser)('in a browser', () => {
  let console: ConsoleCluster
  let visited: Visit
  let base = ''
  beforeAll(async () => {
    console = await startConsole(3)
    base = console.bases[0] ?? ''
    visited = await visit(base)
    await signIn(visited.page, base)
  })
  afterAll(async () => {
    await visited?.close()
    await console?.cluster.close()
  })
  beforeEach(async () => {
    // Keystrokes are lost while the previous test's dialog is still open.
    await visited.page.getByRole('dialog').waitFor({ state: 'hidden' })
    visited.complaints.length = 0
  })

  test('a queue is added with arguments in units, and deleting it with messages requires its name', async () => {
    const { page } = visited
    await page.goto(`${base}#/queues?form=add`)
    const form = page.getByRole('complementary', { name: 'Add a queue' })
    await form.getByLabel('Name', { exact: true }).fill('orders.paid')
    await form.getByLabel(/^Add to (?:Arguments|Definition)/).selectOption({ label: 'Message TTL (x-message-ttl)' })
    await form.getByLabel('Message TTL').fill('soon')
    await form.getByRole('button', { name: 'Add queue' }).click()
    await form.getByRole('alert').getByText('x-message-ttl').waitFor()
    await form.getByLabel('Message TTL').fill('2 h')
    await form.getByText('7200000 ms').waitFor()
    await form.getByRole('button', { name: 'Add queue' }).click()
    await page.getByRole('heading', { name: 'orders.paid' }).waitFor()
    expect(await console.api('GET', 'queues/%2F/orders.paid')).toMatchObject({
      durable: true,
      arguments: { 'x-message-ttl': 7_200_000 },
    })

    await page.getByRole('link', { name: 'Publish' }).click()
    await page.getByLabel('Body', { exact: true }).fill('{"id":9007199254740993}')
    await page.getByRole('button', { name: 'Publish message' }).click()
    await page.getByText('Published.').waitFor()
    await page.keyboard.press('Escape')

    await page.getByRole('button', { name: 'Delete' }).click()
    const question = page.getByRole('dialog', { name: 'Delete queue orders.paid?' })
    await question.getByText(/^1 message of .* will be lost/).waitFor()
    const sure = question.getByRole('button', { name: 'Delete queue' })
    expect(await sure.isDisabled()).toBe(true)
    await question.getByRole('textbox').fill('orders.paid')
    await sure.click()
    await page.getByRole('heading', { name: 'Queues' }).waitFor()
    await until('it is gone', async () => ((await console.api('GET', 'queues')) as unknown[]).length === 0)
    expect(visited.complaints).toEqual([])
  })

  test('a queue that receives a message during the confirmation is not deleted as empty', async () => {
    const { page } = visited
    await console.api('PUT', 'queues/%2F/empty', { durable: true })
    await page.goto(`${base}#/queues/%2F/empty`)
    await page.getByRole('button', { name: 'Delete' }).click()
    const question = page.getByRole('dialog')
    await question.getByText("Queue 'empty' in vhost '/' will be deleted.").waitFor()
    const message = { routing_key: 'empty', properties: {}, payload: 'x', payload_encoding: 'string' }
    await console.api('POST', 'exchanges/%2F/amq.default/publish', message)
    await question.getByRole('textbox').fill('empty')
    await question.getByRole('button', { name: 'Delete queue' }).click()
    await question.getByText('The effects have changed').waitFor()
    await question.getByText(/^1 message of .* will be lost/).waitFor()
    expect(await question.getByRole('button', { name: 'Delete queue empty' }).isDisabled()).toBe(true)
    await question.getByRole('button', { name: 'Cancel' }).click()
    expect(await console.api('GET', 'queues/%2F/empty')).toMatchObject({ messages: 1 })
    await console.api('DELETE', 'queues/%2F/empty')
  })

  test('an exchange that is bound during the confirmation is not deleted as unused', async () => {
    const { page } = visited
    await console.api('PUT', 'exchanges/%2F/unused', { type: 'fanout' })
    await page.goto(`${base}#/exchanges/%2F/unused`)
    await page.getByRole('button', { name: 'Delete' }).click()
    const question = page.getByRole('dialog')
    await question.getByText("Exchange 'unused' in vhost '/' will be deleted.").waitFor()
    await console.api('POST', 'bindings/%2F/e/unused/e/amq.fanout', {})
    await question.getByRole('textbox').fill('unused')
    await question.getByRole('button', { name: 'Delete exchange' }).click()
    await question.getByText('The effects have changed').waitFor()
    await question.getByText(/^Exchange 'amq.fanout' .* no longer receives messages/).waitFor()
    await question.getByRole('textbox').fill('unused')
    await question.getByRole('button', { name: 'Delete exchange' }).click()
    await page.waitForURL(/#\/exchanges(?:\?.*)?$/)
    await expect(console.api('GET', 'exchanges/%2F/unused')).rejects.toThrow('404')
  })

  test('several queues are deleted with one confirmation that lists them', async () => {
    const { page } = visited
    for (const name of ['a1', 'a2', 'b1']) await console.api('PUT', `queues/%2F/${name}`, { durable: true })
    await page.goto(`${base}#/queues?name=a`)
    await page.getByText('2 of 3 queues').waitFor()
    await page.getByLabel('select all rows on this page').check()
    await page.getByRole('button', { name: 'Delete' }).click()
    const question = page.getByRole('dialog', { name: 'Delete 2 queues?' })
    await question.getByText('a2 in /').waitFor()
    await question.getByRole('textbox').fill('2')
    await question.getByRole('button', { name: 'Delete 2 queues' }).click()
    await question.waitFor({ state: 'hidden' })
    expect(await console.api('GET', 'queues?columns=name')).toEqual([{ name: 'b1' }])
    await console.api('DELETE', 'queues/%2F/b1')
  })

  test('an exchange is added and bound, and unroutable messages are reported', async () => {
    const { page } = visited
    await console.api('PUT', 'queues/%2F/mail', { durable: true })
    await page.goto(`${base}#/exchanges?form=add`)
    await page.getByLabel('Name', { exact: true }).last().fill('events')
    await page.getByRole('button', { name: 'Add exchange' }).click()
    await page.getByRole('heading', { name: 'events', exact: true }).waitFor()
    await page.getByRole('link', { name: 'Bind' }).click()
    const form = page.getByRole('complementary')
    await form.getByLabel('Name', { exact: true }).fill('mail')
    await form.getByLabel('Routing key').fill('user.*')
    await form.getByRole('button', { name: 'Bind' }).click()
    await page.getByRole('table', { name: 'Bindings' }).getByText('user.*').waitFor()
    await page.getByRole('link', { name: 'Publish' }).click()
    await form.getByLabel('Routing key').fill('nobody')
    await form.getByRole('button', { name: 'Publish message' }).click()
    await form.getByText('unroutable and has been dropped').waitFor()
    await form.getByLabel('Routing key').fill('user.anna')
    await form.getByRole('button', { name: 'Publish message' }).click()
    await form.getByText('Published').waitFor()
    expect(await console.api('GET', 'queues/%2F/mail')).toMatchObject({ messages: 1 })
    await page.getByRole('button', { name: 'Close' }).click()
    await page.getByRole('button', { name: 'Unbind' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Unbind' }).click()
    await page.getByText('None.', { exact: true }).first().waitFor()
    expect(visited.complaints).toEqual([])
  })

  test('a new user is flagged until permissions are set', async () => {
    const { page } = visited
    await page.goto(`${base}#/users?form=add`)
    const form = page.getByRole('complementary')
    await form.getByLabel('Name', { exact: true }).fill('anna')
    await form.getByLabel('New password').fill('secret')
    await form.getByText('Equivalent commands').click()
    expect((await form.locator('pre').allInnerTexts()).join('\n')).toMatch(
      /^ctl add_user anna\n(?!.*(?:secret|\.\.\.))/s,
    )
    await form.getByRole('button', { name: 'Add user' }).click()
    await page.getByText('This user has no access to any virtual host').waitFor()
    await page.getByRole('link', { name: 'Set permissions' }).click()
    await form.getByLabel('Preset').selectOption({ label: 'consume only' })
    await form.getByRole('region', { name: 'Permission preview' }).getByText('mail').first().waitFor()
    await form.getByRole('button', { name: 'Set permissions' }).click()
    await page.getByRole('table', { name: 'Permissions' }).waitFor()
    expect(await console.api('GET', 'permissions/%2F/anna')).toMatchObject({ configure: '', write: '', read: '.*' })
    await page.getByLabel('Queue or exchange').fill('events')
    await page.getByText('Denied: an empty pattern matches nothing.').waitFor()
  })

  test('one form adds a user and sets permissions', async () => {
    const { page } = visited
    await page.goto(`${base}#/users?form=add`)
    const form = page.getByRole('complementary')
    await form.getByLabel('Name', { exact: true }).fill('bert')
    await form.getByLabel('New password').fill('secret')
    await form.getByLabel('Virtual host').selectOption({ label: 'vhost /' })
    await form.getByLabel('Permissions').selectOption({ label: 'publish only' })
    await form.getByRole('button', { name: 'Add user' }).click()
    await page.getByRole('heading', { name: 'bert' }).waitFor()
    expect(await console.api('GET', 'permissions/%2F/bert')).toMatchObject({ configure: '', write: '.*', read: '' })
  })

  test('editing a policy keeps its whole definition', async () => {
    const { page } = visited
    await page.goto(`${base}#/policies?form=add`)
    const form = page.getByRole('complementary')
    await form.getByLabel('Name', { exact: true }).fill('short')
    await form.getByLabel('Pattern').fill('^mail$')
    for (const [rule, key, value] of [
      ['Max length', 'max-length', '1000'],
      ['Message TTL', 'message-ttl', '5 min'],
    ] as const) {
      await form.getByLabel(/^Add to (?:Arguments|Definition)/).selectOption(key)
      await form.getByLabel(rule).fill(value)
    }
    const preview = form.getByRole('region', { name: 'Policy preview' })
    await preview.getByText('mail').waitFor()
    await form.getByRole('button', { name: 'Add policy' }).click()
    await page.getByRole('link', { name: 'short' }).click()
    await page.getByRole('link', { name: 'mail' }).waitFor()
    await page.getByRole('link', { name: 'Edit', exact: true }).click()
    await preview.getByText('No existing queue or exchange will change.').waitFor()
    await preview.getByText('The policy still applies to 1 object with the same definition.').waitFor()
    await form.getByLabel('Max length', { exact: true }).fill('999')
    await preview.getByText('1 object will change').waitFor()
    await form.getByLabel('Max length', { exact: true }).fill('1000')
    await form.getByLabel('Priority').fill('7')
    await form.getByRole('button', { name: 'Save policy' }).click()
    await form.waitFor({ state: 'hidden' })
    expect(await console.api('GET', 'policies/%2F/short')).toMatchObject({
      priority: 7,
      definition: { 'max-length': 1000, 'message-ttl': 300_000 },
    })
    expect(visited.complaints).toEqual([])
  })

  test('definitions are compared before they are imported', async () => {
    const { page } = visited
    const queue = { name: 'imported', vhost: '/', durable: true, auto_delete: false, arguments: {} }
    const wrong = { ...queue, name: 'wrong', arguments: { 'x-max-priority': 'x' } }
    const content = Buffer.from(JSON.stringify({ queues: [queue, wrong] }))
    await page.goto(`${base}#/definitions`)
    await page.getByLabel('File').setInputFiles({ name: 'some.json', mimeType: 'application/json', buffer: content })
    const comparison = page.getByRole('region', { name: 'Import preview' })
    await comparison.getByText('will be refused').waitFor()
    await comparison.getByText('will be created').click()
    await comparison.getByText('imported').waitFor()
    expect(await console.api('GET', 'queues?name=imported&page=1')).toMatchObject({ filtered_count: 0 })
    const right = Buffer.from(`\uFEFF${JSON.stringify({ queues: [queue] })}`, 'utf16le')
    await page.getByLabel('File').setInputFiles({ name: 'right.json', mimeType: 'application/json', buffer: right })
    await comparison.getByText('will be refused').waitFor({ state: 'detached' })
    await page.getByRole('button', { name: 'Import …' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Import' }).click()
    await page.getByText('The definitions have been imported.').waitFor()
    expect(await console.api('GET', 'queues/%2F/imported')).toMatchObject({ durable: true })
    await console.api('DELETE', 'queues/%2F/imported')
    await page.getByLabel('Include password hashes').uncheck()
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'Export definitions' }).click(),
    ])
    expect(download.suggestedFilename()).toMatch(/definitions\.json$/)
    expect(readFileSync(await download.path(), 'utf8')).not.toMatch(/"password_hash": ?"[^"]/)
  })

  test('a form takes the focus, and Esc gives it back to where it was', async () => {
    const { page } = visited
    await page.goto(`${base}#/queues`)
    await page.getByRole('link', { name: 'Add a queue' }).focus()
    await page.keyboard.press('Enter')
    await page.locator('aside input:focus').waitFor()
    await page.keyboard.press('Escape')
    await page.locator('a:focus-visible', { hasText: 'Add a queue' }).waitFor()
    expect(await page.getByRole('complementary').count()).toBe(0)
  })

  test('search and navigation work with the keyboard alone', async () => {
    const { page } = visited
    await page.goto(`${base}#/`)
    await page.getByRole('heading', { name: 'Overview' }).waitFor()
    await page.keyboard.press('/')
    await page.keyboard.type('mai')
    await page.getByRole('option', { name: /mail/ }).waitFor()
    await page.keyboard.press('Enter')
    await page.getByRole('heading', { name: 'mail' }).waitFor()
    await page.keyboard.press('g')
    await page.keyboard.press('q')
    await page.getByRole('link', { name: 'mail' }).waitFor()
    await page.keyboard.press('ArrowDown')
    await page.keyboard.press('Enter')
    await page.getByRole('heading', { name: 'mail' }).waitFor()
    await page.keyboard.press('?')
    await page.getByRole('dialog', { name: 'Keyboard shortcuts' }).waitFor()
    await page.keyboard.press('Escape')
    await page.getByRole('dialog').waitFor({ state: 'hidden' })
    await page.keyboard.press('/')
    await page.getByRole('dialog', { name: 'Search' }).waitFor()
    await page.keyboard.type('purge mai')
    await page.getByRole('option', { name: /Purge mail/ }).waitFor()
    await page.keyboard.press('Enter')
    await page.getByRole('dialog', { name: 'Purge queue mail?' }).waitFor()
    await page.keyboard.press('Escape')
    await page.getByRole('dialog').waitFor({ state: 'hidden' })
    expect(visited.complaints).toEqual([])
  })
})
