// Verifies the systemd units, and runs the commands of the template unit for two nodes.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ended } from '@warren/testkit/install'
import { portTaken, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { passed, ROOT, WAIT_MS } from './programs.ts'
import { Sandbox } from './sandbox.ts'

const UNIT = readFileSync(join(ROOT, 'deploy/warren@.service'), 'utf8')

/** The values of a key, with the specifiers replaced. */
function valuesOf(key: string, instance: string): string[] {
  const text = UNIT.replaceAll('%i', instance).replaceAll('%l', 'localhost').replaceAll('%H', 'machine.example.org')
  return [...text.matchAll(new RegExp(`^${key}=-?(.*)$`, 'gm'))].map(([, value = '']) => value)
}

function unitOf(sandbox: Sandbox, instance: string) {
  const words = (key: string): string[] => valuesOf(key, instance).flatMap((value) => value.split(' '))
  const environment = Object.fromEntries(words('Environment').map((word) => word.split(/=(.*)/, 2)))
  for (const name of words('StateDirectory')) sandbox.mountWritable(`/var/lib/${name}`)
  return {
    start: (logFile: string) => sandbox.start(words('ExecStart'), environment, logFile),
    ctl: (...args: string[]) => sandbox.run(['ctl', ...args], environment),
    async run(key: string): Promise<void> {
      for (const command of valuesOf(key, instance)) await sandbox.run(['sh', '-c', command], environment)
    },
  }
}

export async function checkSystemd(folder: string, programs: string): Promise<void> {
  const sandbox = new Sandbox(join(folder, 'systemd'))
  // The image's programs stand in for those of a clone.
  sandbox.mount(programs, '/opt/image')
  sandbox.link('/opt/image/bin', '/opt/warren/node_modules/.bin')
  for (const path of ['/tmp', '/run']) sandbox.mountWritable(path)
  sandbox.write('/etc/hosts', '127.0.0.1 localhost\n')
  sandbox.write('/etc/warren/nodes.conf', readFileSync(join(ROOT, 'deploy/nodes.conf'), 'utf8'))
  for (const name of ['warren.service', 'warren@.service'])
    sandbox.write(`/etc/systemd/system/${name}`, readFileSync(join(ROOT, 'deploy', name), 'utf8'))
  const verify = 'systemd-analyze verify warren.service warren@01.service 2>&1'
  assert.equal(await sandbox.run(['sh', '-c', verify], { PATH: '/usr/bin' }), '')
  await assert.rejects(unitOf(sandbox, '1').run('ExecCondition'), /must have two digits, as in warren@01\n$/)
  passed('systemd-analyze verify has no complaint about the units')

  const [first, second] = [unitOf(sandbox, '01'), unitOf(sandbox, '02')]
  await first.run('ExecCondition')
  const nodes = [first.start(join(folder, 'unit-01.log')), second.start(join(folder, 'unit-02.log'))] as const
  try {
    for (const port of [5701, 5702, 15701, 15702, 15801, 15802, 25701, 25702])
      await until(`port ${port} is open`, () => portTaken(port), WAIT_MS)
    await second.ctl('join_cluster', 'rabbit01@localhost')
    await first.ctl('set_policy', 'ha', '^', '{"ha-mode":"all","ha-sync-mode":"automatic"}')
    const sharesMachine = async (): Promise<boolean> => {
      const [{ name, nodes: names }] = JSON.parse(await first.ctl('cluster_status', '--formatter', 'json'))
        .failure_domains.domains
      assert.deepEqual([name, names], ['machine.example.org', ['rabbit01@localhost', 'rabbit02@localhost']])
      return true
    }
    await until('both nodes report their machine', sharesMachine, WAIT_MS)
    assert.equal(JSON.parse(await second.ctl('status', '--formatter', 'json')).vm_memory_high_watermark_limit, 2 ** 30)
    const connection = await connect('amqp://127.0.0.1:5702')
    const channel = await connection.createConfirmChannel()
    await channel.assertQueue('orders')
    channel.sendToQueue('orders', Buffer.from('m'), { persistent: true })
    await channel.waitForConfirms()
    await connection.close()
    await second.run('ExecStop')
    await ended(nodes[1])
    assert.equal(nodes[1].exitCode, 0)
    assert.match(await first.ctl('list_queues', 'name', 'leader', 'messages'), /orders\trabbit01@localhost\t1\n/)
    passed("two nodes run with the template unit's commands, and a stopping node hands over its queue")
  } finally {
    for (const node of nodes) node.kill('SIGKILL')
  }
}
