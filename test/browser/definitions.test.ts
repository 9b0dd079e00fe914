// Exporting and importing definitions. The tests run in order on one node.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { chromiumPath, signIn, type Visit, visit } from '@warren/testkit/browser'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type ConsoleCluster, startConsole } from './support/console-cluster.ts'

const EXPORT = readFileSync(new URL('../conformance/entry/testdata/rabbitmq-4.2.5-http-export.json', import.meta.url))

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  let console: ConsoleCluster
  let visited: Visit
  beforeAll(async () => {
    console = await startConsole(1)
    const [base = ''] = console.bases
    visited = await visit(base)
    await signIn(visited.page, base, { hash: '#/definitions' })
  })
  afterAll(async () => {
    await visited?.close()
    await console?.cluster.close()
  })

  async function openDialog(content: Buffer | object, target = 'all virtual hosts') {
    const { page } = visited
    const buffer = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content))
    await page.reload()
    await page.getByLabel('Virtual host', { exact: false }).last().selectOption({ label: target })
    await page.getByLabel('File').setInputFiles({ name: 'd.json', mimeType: 'application/json', buffer })
    await page.getByRole('button', { name: 'Import …' }).click()
    return page.getByRole('dialog', { name: `Import d.json into ${target}?` })
  }

  test.each([
    ['a damaged file', Buffer.from(String(EXPORT).replace('"fanout"', '"fanot"')), "exchange 'failed' in vhost 'shop'"],
    ['an unrelated file', { name: 'shop' }, 'a definitions file'],
    [
      'a file that demotes the only administrator',
      { users: [{ name: 'guest', tags: [] }] },
      'administrator could sign in',
    ],
  ])('%s is refused in the dialog, and changes nothing', async (_, content, text) => {
    const before = await console.api('GET', 'definitions')

    const dialog = await openDialog(content)

    await dialog.getByText(text).waitFor()
    expect(await dialog.getByRole('button').allTextContents()).toEqual(['Close'])
    expect(await console.api('GET', 'definitions')).toEqual(before)
  })

  test('an export of RabbitMQ 4.2.5 is imported after its dry run', async () => {
    const dialog = await openDialog(EXPORT)

    await dialog.getByText('queues (5), exchanges (3), bindings (5)').waitFor()
    await dialog.getByText(/guest.* the present password/).waitFor()
    await dialog.getByLabel('to confirm').fill('import')
    await dialog.getByRole('button', { name: 'Import' }).click()
    // The file replaces the user's own password hash, which ends the session and hides the dialog during the import.
    const bindings = async () => (await console.api('GET', 'definitions')).bindings
    await expect.poll(bindings).toHaveLength(5)
    await expect.poll(() => console.api('GET', 'parameters/shovel')).toHaveLength(1)

    expect(await console.api('GET', 'queues/shop/orders.eu')).toMatchObject({ type: 'quorum' })
    expect(await console.api('GET', 'parameters/shovel/shop/to-archive')).toMatchObject({ name: 'to-archive' })
    await visited.page.goto('about:blank')
    await visited.page.context().clearCookies()
    await signIn(visited.page, console.bases[0] ?? '', { user: 'ops', password: 'ops-secret', hash: '#/definitions' })
  })

  test('an export without hashes keeps the passwords when it is imported', async () => {
    const { page } = visited
    await page.getByLabel('Include password hashes').uncheck()
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'Export definitions' }).click(),
    ])
    const file = readFileSync(await download.path())
    expect(String(file)).not.toContain('password_hash')

    const dialog = await openDialog(file)
    await dialog.getByText('The import changes nothing.').waitFor()
    await dialog.getByRole('button', { name: 'Import' }).click()

    await page.getByText('The definitions have been imported.').waitFor()
    await console.cluster.node(1).mustCtl('authenticate_user', 'ops', 'ops-secret')
  })

  test('the dialog says that an empty hash removes a password, and names the target vhost', async () => {
    const users = [{ name: 'shop-app', password_hash: '', tags: [] }]
    await (await openDialog({ users })).getByText(/shop-app.* can no longer log in/).waitFor()
    await (await openDialog(EXPORT, 'vhost shop')).getByText("other virtual hosts are skipped: 'archive'").waitFor()
  })

  test('ctl checks a folder as a whole too, and has the same dry run', async () => {
    const node = console.cluster.node(1)
    const folder = join(dirname(node.options.folder), 'definitions')
    mkdirSync(folder)
    const bindTo = (destination: string) => ({
      bindings: [{ vhost: 'new', source: 'amq.fanout', destination, destination_type: 'queue' }],
    })
    writeFileSync(
      join(folder, '1.json'),
      JSON.stringify({ vhosts: [{ name: 'new' }], queues: [{ vhost: 'new', name: 'q' }] }),
    )
    writeFileSync(join(folder, '2.json'), JSON.stringify(bindTo('none')))

    expect(await node.ctl('import_definitions', folder)).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining("2.json: binding from 'amq.fanout' to 'none'"),
    })
    writeFileSync(join(folder, '2.json'), JSON.stringify(bindTo('q')))
    expect(await node.mustCtl('import_definitions', folder, '--dry-run')).toContain(
      'vhosts (1), queues (1), bindings (1)',
    )
    await expect(console.api('GET', 'vhosts/new')).rejects.toThrow('404')

    await node.mustCtl('import_definitions', folder)
    expect(await console.api('GET', 'bindings/new/e/amq.fanout/q/q')).toHaveLength(1)
  })
})
