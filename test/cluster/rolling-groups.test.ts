// Restarts three machines with two nodes each, one after the other, with the commands of the manual.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { withChannel } from '@warren/testkit/embedded'
import { freePortRange, LocalNode, localNodes, nodeNumber, until } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'
import { BACKLOGS, Load, TYPES, upgradeCommands, WAIT_MS } from './rolling-load.ts'

const OPTIONS = { timeout: 600_000, skip: process.platform !== 'linux' }

test('a rolling restart of node groups nacks and loses nothing', OPTIONS, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-groups-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const machines: LocalNode[] = []
  for (const { options } of await localNodes(3, folder))
    machines.push(new LocalNode({ ...options, nodesPerMachine: 2, clusterPort: await freePortRange(2) }))
  const machine = (number: number): LocalNode => nodeNumber(machines, ((number - 1) % 3) + 1)
  onTestFinished(async () => {
    await Promise.all(machines.map((each) => each.kill()))
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  })
  for (const each of machines) each.start()
  await Promise.all(machines.map((each) => each.ready(WAIT_MS)))
  for (const each of machines.slice(1)) await each.join(machine(1))
  await machine(1).mustCtl('set_policy', 'ha', '^mirrored', '{"ha-mode":"all","ha-sync-mode":"automatic"}')
  for (const number of [1, 2, 3])
    await withChannel({ url: machine(number).uri }, async (channel) => {
      for (const [type, settings] of Object.entries(TYPES))
        for (const name of [number, 'backlog']) await channel.assertQueue(`${type}.${name}`, { arguments: settings })
    })
  const members = async () => (await machine(1).control('cluster', [], WAIT_MS)).value.members

  const load = new Load()
  const restart = async (number: number): Promise<void> => {
    const { options } = machine(number)
    for (const line of upgradeCommands()) {
      if (line.startsWith('ctl '))
        await machine(number).mustCtl(...line.replace('/var/lib/warren', options.folder).split(' ').slice(1))
      else if (line.startsWith('systemctl stop')) expect(await machine(number).stop()).toBe(0)
      else if (line.startsWith('systemctl start')) {
        await load.progress()
        machine(number).start()
      }
    }
  }
  for (const number of [1, 2, 3]) await load.during(machine(number + 1), () => restart(number))
  await load.during(machine(1), async () => {
    await machine(1).mustCtl('rebalance', 'all')
    for (const { name, queues_led } of await members()) expect(queues_led, name).toBeGreaterThan(0)
  })

  await withChannel({ url: machine(2).uri }, async (channel) => {
    for (const queue of BACKLOGS) {
      const ids: string[] = []
      const confirmed = load.confirmed.get(queue)
      await channel.consume(queue, ({ content }) => ids.push(String(content)), { noAck: true })
      await until(`${queue} is consumed`, () => ids.length >= confirmed.length, WAIT_MS)
      expect(ids).toEqual(confirmed)
    }
  })
})
