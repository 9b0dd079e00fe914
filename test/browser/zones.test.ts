// A node with a zone and a machine appears in the cluster page's table of failure domains.

import { chromiumPath, signIn, visit } from '@warren/testkit/browser'
import { describe, expect, onTestFinished, test } from 'vitest'
import { startConsole } from './support/console-cluster.ts'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  test('the cluster page shows what the loss of a zone and of a machine would cost', async () => {
    const { cluster, bases } = await startConsole(1, ['--zone', 'eu-1a', '--machine', 'host-1'])
    onTestFinished(() => cluster.close())
    const { page, complaints, close } = await visit(bases[0])
    onTestFinished(close)
    await signIn(page, bases[0], { hash: '#/cluster' })
    const machine = page.getByRole('row', { name: /host-1/ })
    await machine.getByText('machine in eu-1a').waitFor()
    await machine.getByText('lost: 0 left, 1 needed').waitFor()
    expect(complaints).toEqual([])
  })
})
