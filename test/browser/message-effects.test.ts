// A purge, delete or move does what its dialog says, whatever happens in the queue meanwhile.

import { chromiumPath } from '@warren/testkit/browser'
import { describe, expect, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

const numbered = (prefix: string, count: number) => Array.from({ length: count }, (_, at) => `${prefix}${at}.`)

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(2)
  const dialog = () => tour.page.getByRole('dialog')
  const tick = (text: string) => tour.page.getByRole('row').filter({ hasText: text }).getByRole('checkbox').check()

  test('a purge shows the present count, and spares the messages that arrive later', async () => {
    const { page } = tour
    await tour.declare('busy')
    await tour.open(['queues', '/', 'busy'])
    await page.getByRole('button', { name: 'Purge' }).waitFor()
    await tour.publish('busy', numbered('old', 1000))
    await page.getByRole('button', { name: 'Purge' }).click()
    await dialog().getByText("1,000 messages of queue 'busy' in vhost '/' will be lost").waitFor()
    await tour.inspect('purge')

    await tour.publish('busy', ['new'])
    await tour.agree('Purge queue busy', 'busy')
    await tour.holds('busy', ['new'])
    await dialog().waitFor({ state: 'hidden' })
  })

  test('the dialog asks again if the broker refuses, and only for the refused queue', async () => {
    const { page } = tour
    for (const name of ['pair-a', 'pair-b']) {
      await tour.declare(name)
      await tour.publish(name, ['old'])
    }
    await tour.open(['queues'])
    for (const name of ['pair-a', 'pair-b']) await tick(name)
    await page.getByRole('button', { name: 'Purge' }).click()
    await dialog().getByText('In total, 2 messages will be lost.').waitFor()

    await tour.console.api('DELETE', 'queues/%2F/pair-b')
    await tour.declare('pair-b')
    await tour.publish('pair-b', numbered('other', 3))
    await tour.agree('Purge 2 queues', '2')
    await dialog().getByText('The effects have changed').waitFor()
    await dialog().getByText('In total, 3 messages will be lost.').waitFor()
    expect(tour.complaints.splice(0).join()).toContain('status of 409')
    expect(await dialog().getByRole('button', { name: 'Purge 2 queues' }).isDisabled()).toBe(true)
    await tour.inspect('effects-changed')
    await tour.holds('pair-a', [])
    await tour.holds('pair-b', numbered('other', 3))

    await tour.publish('pair-a', ['new'])
    await tour.agree('Purge 2 queues', '2')
    await tour.holds('pair-b', [])
    await tour.holds('pair-a', ['new'])
    await dialog().waitFor({ state: 'hidden' })
  })

  test('the deletion of 7 messages spares those that arrive later, and a second deletion works too', async () => {
    const { page, form } = tour
    await tour.declare('seven')
    await tour.publish('seven', numbered('old', 7))
    await tour.open(['queues', '/', 'seven'], 'tab=messages&form=delete')
    await form.getByRole('button', { name: 'Delete messages' }).click()
    await dialog()
      .getByText(/^7 messages of .* will be lost/)
      .waitFor()
    await tour.publish('seven', numbered('new', 20))
    await tour.agree('Delete messages', 'seven')
    await form.getByText('7 of 7').waitFor()
    await tour.holds('seven', numbered('new', 20))

    await tick('new0.')
    await page.getByRole('link', { name: 'Delete 1 selected' }).click()
    await form.getByRole('button', { name: 'Delete messages' }).click()
    await tour.agree('Delete messages', 'seven')
    await form.getByText('1 of 1').waitFor()
    await tour.holds('seven', numbered('new', 20).slice(1))
  })

  test('a message that is selected while the form is open is the only one that moves', async () => {
    const { page, form } = tour
    for (const name of ['many', 'aside']) await tour.declare(name)
    await tour.publish('many', numbered('m', 3))
    await tour.open(['queues', '/', 'many'], 'tab=messages&form=move')
    await form.getByLabel('Destination name').fill('aside')
    await tick('m1.')
    await page.getByRole('link', { name: 'Move 1 selected' }).click()
    await form.getByRole('button', { name: 'Move messages' }).click()
    await dialog()
      .getByText(/^1 message of .* will be moved/)
      .waitFor()
    await tour.agree('Move messages')
    await tour.holds('aside', ['m1.'])
    await tour.holds('many', ['m0.', 'm2.'])
  })

  test('a move names the messages that the length limit of its destination drops', async () => {
    const { form } = tour
    await tour.declare('sixty')
    await tour.declare('ten', { 'x-max-length': 10 })
    await tour.publish('sixty', numbered('m', 60))
    await tour.open(['queues', '/', 'sixty'], 'tab=messages&form=move')
    await form.getByLabel('Destination name').fill('ten')
    await form.getByRole('button', { name: 'Move messages' }).click()
    await dialog().getByText("50 messages of queue 'ten' in vhost '/' will be lost").waitFor()
    await tour.inspect('move-over-limit')
    await tour.agree('Move messages', 'sixty')
    await tour.holds('ten', numbered('m', 60).slice(50))
  })
})
