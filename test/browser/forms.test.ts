// A form belongs to one object, explains its errors, and is offered only to a user who may submit it.

import { chromiumPath, signIn } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(1)
  const api = (method: string, path: string, body?: object) => tour.console.api(method, path, body)
  const field = (label: string) => tour.form.getByLabel(label, { exact: true })
  /** Leaves the page first, because a field could otherwise resolve to the previous form. */
  const openForm = async (parts: readonly string[], query: string) => {
    await tour.leave()
    await tour.open(parts, query)
  }
  const submit = () => tour.form.locator('button[type=submit]').click()
  const save = async () => {
    await submit()
    await tour.form.waitFor({ state: 'detached' })
  }
  const offered = async () => (await tour.form.getByLabel(/^Add to /).textContent()) ?? ''
  /** Submits the form, and returns the text beside the field that was refused, which has the focus. */
  const refusal = async (label: string) => {
    await submit()
    await field(label).and(tour.page.locator('[aria-invalid="true"]:focus')).waitFor()
    expect(await tour.form.locator('.submit').getByRole('alert').count()).toBe(0)
    expect(tour.complaints.splice(0).filter((text) => !/status of 40[014]/.test(text))).toEqual([])
    return tour.form.locator('.problem').textContent()
  }
  const patterns = (text: string) => ({ configure: text, write: text, read: text })

  beforeAll(async () => {
    await api('PUT', 'vhosts/shop', {})
    await api('PUT', 'users/amy', { password: 'secret', tags: 'management' })
    await api('PUT', 'users/watcher', { password: 'secret', tags: 'monitoring' })
    await api('PUT', 'permissions/%2F/amy', patterns('^amy'))
    await api('PUT', 'permissions/shop/amy', patterns('^shop'))
    await tour.page.reload()
  })

  describe('a form starts from the present values of its own object', () => {
    test('Edit on a second permission shows that permission', async () => {
      await tour.open(['users', 'amy'])
      const edit = tour.page.getByRole('table', { name: 'Permissions' }).getByRole('link', { name: 'Edit' })
      await edit.first().dispatchEvent('click')
      await field('Write').fill('typed for the first')
      await edit.last().dispatchEvent('click')
      await expect.poll(() => field('Virtual host').inputValue()).toBe('shop')
      expect(await field('Write').inputValue()).toBe('^shop')
    })

    test('“Set permissions” does not widen the permissions of the chosen vhost', async () => {
      await tour.open(['users', 'amy'])
      await tour.page.getByRole('link', { name: 'Set permissions' }).click()
      await field('Write').fill('typed for the first')
      await field('Virtual host').selectOption('shop')
      await tour.inspect('present permissions')
      await save()
      expect(await api('GET', 'permissions/shop/amy')).toMatchObject(patterns('^shop'))
    })

    test('adding topic permissions that exist shows them', async () => {
      await api('PUT', 'topic-permissions/%2F/amy', { exchange: 'amq.topic', write: '^w', read: '^r' })
      await openForm(['users', 'amy'], 'form=topic')
      await tour.page.reload()
      expect(await field('Write routing keys').inputValue()).toBe('^w')
      await field('Topic exchange').fill('other')
      expect(await field('Write routing keys').inputValue()).toBe('.*')
    })

    test('a new exchange drops the arguments of the type that was chosen before', async () => {
      await openForm(['exchanges'], 'form=add')
      await field('Name').fill('plain')
      await field('Type').selectOption('x-delayed-message')
      await field('Type').selectOption('fanout')
      expect(await offered()).not.toContain('x-delayed-type')
      await save()
      expect((await api('GET', 'exchanges/%2F/plain')).arguments).toEqual({})
    })

    test('a row that a filter has hidden is no longer selected', async () => {
      for (const name of ['ticked', 'visible']) await tour.declare(name)
      await tour.open(['queues'])
      const row = tour.page.getByRole('row', { name: /ticked/ })
      await row.getByRole('checkbox').check()
      await tour.open(['queues'], 'name=visible')
      await row.waitFor({ state: 'detached' })
      await tour.open(['queues'])
      expect(await row.getByRole('checkbox').isChecked()).toBe(false)
    })

    test('a republished message keeps the types of its headers', async () => {
      const connection = await connect(tour.console.cluster.node(1).uri)
      onTestFinished(() => connection.close())
      const channel = await connection.createConfirmChannel()
      await channel.assertQueue('typed')
      const kept = { raw: Buffer.from([0, 255]), at: { '!': 'timestamp', value: 1_700_000_000 } }
      const headers = { ...kept, nested: { list: [Buffer.from([1])] } }
      channel.sendToQueue('typed', Buffer.from('x'), { headers: { edited: 'old', ...headers } })
      await channel.waitForConfirms()
      const { items } = await api('GET', 'queues/%2F/typed/messages')
      await tour.open(['queues', '/', 'typed'], `tab=messages&message=${items[0].index}`)
      await tour.page.getByRole('button', { name: 'Republish' }).click()
      await field('Value').first().fill('new')
      await submit()
      await tour.holds('typed', ['x', 'x'])
      await channel.get('typed')
      expect((await channel.get('typed')).properties.headers).toEqual({ edited: 'new', ...headers })
    })
  })

  describe('an error is a sentence beside its field', () => {
    test('a permission pattern, while the API keeps RabbitMQ’s text', async () => {
      await openForm(['users', 'amy'], 'form=permit&of=shop')
      await field('Write').fill('^(a')
      expect(await refusal('Write')).toMatch(/^'\^\(a' is not a valid regular expression: /)
      await expect(api('PUT', 'permissions/shop/amy', patterns('^(a'))).rejects.toThrow(
        /400 \{"error":"bad_request","reason":\["invalid_regexp","\^\(a","[^"]*"\]\}$/,
      )
    })

    test('a policy key, and a choice can be changed afterwards', async () => {
      await openForm(['policies'], 'form=add')
      await field('Name').fill('wrong')
      await tour.addArgument('Mirror sync mode')
      await tour.form.getByText('ha-sync-mode requires ha-mode.').waitFor()
      expect(await refusal('Mirror sync mode')).toBe('ha-sync-mode requires ha-mode.')
      expect(await tour.form.getByText('ha-sync-mode requires ha-mode.').count(), 'the preview omits it').toBe(1)
      await tour.inspect('policy error')
      await field('Mirror sync mode').press('ArrowDown')
      expect(await field('Mirror sync mode').inputValue()).toBe('manual')
      await tour.leave()
      tour.complaints.length = 0 // The preview is refused too.
    })

    test('a queue argument, a URI and a missing vhost', async () => {
      await openForm(['queues'], 'form=add')
      await field('Name').fill('wrong')
      await tour.addArgument('Auto expire')
      await field('Auto expire').fill('0')
      expect(await refusal('Auto expire')).toBe('x-expires must be greater than 0.')

      await openForm(['federation-upstreams'], 'form=add')
      await field('Name').fill('wrong')
      await field('URI').fill('amqp://user:100%sure@localhost')
      expect(await refusal('URI')).toContain('Write % itself as %25.')

      await openForm(['limits'], 'form=add')
      await field('Name').fill('nowhere')
      await field('Maximum').fill('1')
      expect(await refusal('Name')).toBe("The virtual host 'nowhere' does not exist.")
    })
  })

  test('a form offers only the keys that its object accepts', async () => {
    await openForm(['policies'], 'form=add')
    expect(await offered()).toContain('max-delivery-rate')
    await field('Apply to').selectOption('streams')
    expect(await offered()).not.toContain('max-delivery-rate')
    await openForm(['policies'], 'kind=operator&form=add')
    expect(await offered()).toContain('max-length')
    expect(await offered()).not.toMatch(/ha-mode|dead-letter-exchange/)
    await openForm(['queues'], 'form=add')
    await field('Type').selectOption('quorum')
    expect(await offered()).toContain('x-delivery-limit')
    expect(await offered()).not.toContain('x-max-priority')
  })

  test('spaces around a new name or a number are ignored', async () => {
    await openForm(['users'], 'form=add')
    await field('Name').pressSequentially(' bo b ')
    await field('New password').fill(' secret ')
    await save()
    expect(await api('GET', 'users/bo%20b')).toMatchObject({ name: 'bo b' })

    await openForm(['streams'], 'form=add')
    await field('Name').fill('events')
    await field('Partitions').fill('2 ')
    await save()
    expect(await api('GET', 'queues/%2F/events-1')).toMatchObject({ type: 'stream' })
  })

  test('at its connection limit a vhost gets a queue, and a close reason keeps its letters', async () => {
    await api('PUT', 'vhost-limits/shop/max-connections', { value: 1 })
    const uri = `${tour.console.cluster.node(1).uri}/shop`
    const connection = await connect(uri)
    const closed = new Promise((resolve) => connection.on('error', () => undefined).on('close', resolve))
    await openForm(['queues'], 'vhost=shop&form=add')
    await field('Name').fill('at-limit')
    await save()
    await tour.leave()
    await api('DELETE', 'queues/shop/at-limit')
    await expect(connect(uri), 'clients are still limited').rejects.toThrow()

    const [{ name }] = await api('GET', 'vhosts/shop/connections')
    await tour.open(['connections', name])
    await tour.page
      .getByRole('main')
      .getByRole('button', { name: /^Close/ })
      .click()
    const dialog = tour.page.getByRole('dialog')
    await dialog.getByLabel(/Reason/).fill('Wartung für 東京')
    await dialog.getByRole('button', { name: 'Close connection' }).click()
    expect((await closed).message).toContain('Wartung für 東京')
    await dialog.waitFor({ state: 'detached' })
  })

  describe('as another user', () => {
    const become = async (user: string, hash: string) => {
      await tour.page.goto('about:blank')
      await tour.page.context().clearCookies()
      await signIn(tour.page, tour.base, { user, password: 'secret', hash })
    }

    test('a refusal names the missing permission', async () => {
      await become('amy', '#/queues?form=add')
      await field('Name').fill('foreign')
      await submit()
      expect(await tour.form.getByRole('alert').textContent()).toBe(
        "You need the configure permission on queue 'foreign' in vhost '/'.",
      )
      tour.complaints.length = 0
    })

    test('a monitoring user is offered no form, not even by its URL', async () => {
      await become('watcher', '#/')
      const lists = 'queues exchanges streams policies users vhosts limits shovels federation-upstreams'.split(' ')
      for (const list of [...lists, 'definitions', 'migration', 'cluster']) {
        await tour.open([list], list === 'cluster' ? 'form=name' : 'form=add')
        await tour.page.getByRole('main').locator('h1, [role=alert]').first().waitFor()
        await until('the page has loaded', async () => (await tour.page.locator('.loading').count()) === 0)
        const offers = tour.page
          .getByRole('main')
          .locator('form, .main-action, input[type=file], a[href*="form="].button')
        expect.soft(await offers.allTextContents(), list).toEqual([])
      }
      tour.complaints.length = 0
    })
  })
})
