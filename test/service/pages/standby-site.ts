// The page about the standby site, from its setup to a disaster and the return of the old site.
import assert from 'node:assert/strict'
import type { Machine } from '../machine.ts'
import { example } from '../manual.ts'
import { ADD_ADMIN, bodiesOf, publish } from '../service.ts'
import { declare, expectMessages, expectOutput, soon } from './expectations.ts'
import type { Scenario, Stage } from './scenario.ts'
import { bootStopped, COOKIE, installCookie, KILL } from './three-nodes.ts'

const PAGE = 'standby-site.md'
/** The number of kept messages that the page shows. */
const KEPT = 42

export const STANDBY_SITE: Scenario = { page: PAGE, play }

async function play({ site, reader }: Stage): Promise<void> {
  const install = async (host: Machine['host'], settings: string): Promise<Machine> => {
    const machine = await bootStopped(site, host)
    await machine.run('cat >>/etc/warren/warren.conf && systemctl start warren', {}, `${settings}\n`)
    return machine
  }
  const [east, west, lost] = await Promise.all([
    install('east-1', 'cluster_site = east'),
    install('west-1', example(PAGE, 'Setting up')),
    install('east-3', 'cluster_site = east'),
  ])
  reader.machines = [east, west]
  for (const machine of [west, lost]) {
    await installCookie(machine, await east.run(`cat ${COOKIE}`))
    await machine.run('systemctl restart warren')
  }
  const awaitCopy = (): Promise<void> =>
    soon('the standby site has everything', () => east.run('sleep 2; ctl check_standby_lag --max-seconds 2'))
  await east.run(`${ADD_ADMIN} && ctl add_vhost orders && ctl add_vhost billing`)
  for (const queue of ['orders', 'prices']) await declare(east, queue)
  await publish(east.address, ['orders'], 'before the switchover')

  await reader.type(1)
  await awaitCopy()
  await reader.type(3, { replace: { 'Lag: 0.7 seconds, 0 bytes': '...' } })

  await reader.type(1)
  assert.deepEqual(await bodiesOf(west.address, 'orders'), ['before the switchover'])
  await awaitCopy()
  await west.run('ctl switchover')

  await lost.run('ctl join_cluster rabbit@east-1')
  await declare(lost, 'invoices')
  await publish(lost.address, ['invoices'], 'on the lost node')
  await awaitCopy()
  await lost.destroy()
  await soon('the node is down', () => east.run('ctl forget_cluster_node rabbit@east-3 --dry-run'))
  await reader.type(1)
  await expectMessages(east, { orders: 1, prices: 0, invoices: 1 })
  await awaitCopy()

  await west.run('systemctl stop warren')
  for (let count = 0; count < KEPT; count += 1)
    await publish(east.address, ['orders', 'prices'], 'only in the old site')
  await east.run(KILL)
  await west.run('systemctl start warren')
  await reader.type(1)
  await expectMessages(west, { orders: 1, prices: 0, invoices: 1 })

  await east.run('systemctl start warren')
  await expectOutput(west, 'ctl list_kept_messages', /orders.*\tkept\t.*\n.*prices.*\tkept\t/)
  await reader.type()
  await expectMessages(west, { orders: 1 + KEPT, prices: 0, invoices: 1 })
  for (const machine of [east, west]) await machine.destroy()
}
