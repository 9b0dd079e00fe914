// Inspecting, committing and rolling back the transactions of an exchange.
import { chromiumPath } from '@warren/testkit/browser'
import { describe, test } from 'vitest'
import { AWKWARD, ConsoleTour } from './support/console-tour.ts'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(1)

  test('pending transactions are listed, inspected, committed and rolled back', async () => {
    const { page } = tour
    const table = { 'x-transactional-type': 'fanout', 'x-check-queue': 'checks' }
    await tour.declare('shipping')
    await tour.console.api('PUT', 'exchanges/%2F/orders', { type: 'x-transactional', durable: true, arguments: table })
    await tour.console.api('POST', 'bindings/%2F/e/orders/q/shipping', {})
    const messages = [`first ${AWKWARD}`, 'second'].map((id, at) => ({
      routing_key: 'order.placed',
      payload: `book ${at}`,
      properties: { headers: { 'x-transaction-id': id } },
    }))
    await tour.console.api('POST', 'exchanges/%2F/orders/messages', { messages })
    const press = (id: string, name: string) =>
      page
        .getByRole('table', { name: 'Transactions' })
        .getByRole('row')
        .filter({ hasText: id })
        .getByRole('button', { name })
        .click()

    await tour.open(['exchanges', '/', 'orders'])
    await page.getByRole('link', { name: 'Transactions (2)' }).click()
    await press('first', 'Inspect')
    await page.getByRole('table', { name: 'Messages' }).getByText('book 0').waitFor()
    await tour.inspect('transactions')
    for (const [id, verb] of [
      ['second', 'Roll back'],
      ['first', 'Commit'],
    ]) {
      await press(id, verb)
      await page
        .getByRole('dialog')
        .getByRole('button', { name: `${verb} transaction` })
        .click()
    }
    await page.getByText('No pending transactions.').waitFor()
    await tour.holds('shipping', ['book 0'])
  })
})
