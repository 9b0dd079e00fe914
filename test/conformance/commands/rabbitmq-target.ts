// A RabbitMQ cluster, and its command line in one process.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { freePort, nodeNumber } from '@warren/testkit/nodes'
import { RabbitmqNode } from '@warren/testkit/rabbitmq'
import type { CommandTarget, StartedTarget } from './command-target.ts'
import { RabbitmqShell } from './rabbitmq-shell.ts'

/** What Warren has built in. */
const PLUGINS = ['rabbitmq_management', 'rabbitmq_shovel', 'rabbitmq_federation']

export async function rabbitmqTarget(count = 3, morePlugins: readonly string[] = []): Promise<StartedTarget> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-compare-'))
  const nodes: RabbitmqNode[] = []
  const httpPorts: number[] = []
  let shell: RabbitmqShell | undefined
  const close = async (): Promise<void> => {
    shell?.close()
    await Promise.all(nodes.map((node) => node.kill()))
    rmSync(folder, { recursive: true, force: true })
  }
  try {
    for (let number = 1; number <= count; number += 1) {
      const [amqpPort, distributionPort, httpPort] = [await freePort(), await freePort(), await freePort()]
      const streamListener = `stream.listeners.tcp.1 = 127.0.0.1:${await freePort()}`
      const node = new RabbitmqNode({
        name: `walk${process.pid}n${number}@localhost`,
        amqpPort,
        distributionPort,
        plugins: [...PLUGINS, ...morePlugins],
        folder: join(folder, `rabbitmq${number}`),
        settings: [
          `management.tcp.port = ${httpPort}`,
          'management.tcp.ip = 127.0.0.1',
          ...(morePlugins.includes('rabbitmq_stream') ? [streamListener] : []),
        ],
      })
      nodes.push(node)
      httpPorts.push(httpPort)
      await node.start()
    }
    const started = await RabbitmqShell.start(nodeNumber(nodes, 1))
    shell = started
    // The recording must not depend on where RabbitMQ is installed.
    const prefix = resolve(nodeNumber(nodes, 1).programOf('rabbitmqctl')[0], '../../..')
    const target: CommandTarget = {
      name: 'RabbitMQ',
      nodes: nodes.map(({ name, uri, amqpPort }, index) => ({
        name,
        uri,
        amqpPort,
        httpPort: nodeNumber(httpPorts, index + 1),
      })),
      folder,
      run: async (program, args, input) => {
        const outcome = await started.run(program, args, input)
        return { ...outcome, stdout: outcome.stdout.replaceAll(prefix, 'PREFIX') }
      },
      down: (number) => nodeNumber(nodes, number).kill(),
      up: async (number) => {
        nodeNumber(nodes, number).launch()
        await nodeNumber(nodes, number).ready()
      },
    }
    for (const { name } of nodes.slice(1)) {
      for (const step of [['stop_app'], ['join_cluster', target.nodes[0]?.name ?? ''], ['start_app']]) {
        const { exitCode, stderr } = await target.run('rabbitmqctl', ['-n', name, ...step], '')
        if (exitCode !== 0) throw new Error(`${step.join(' ')} on ${name}: ${stderr}`)
      }
    }
    return { target, close }
  } catch (error) {
    await close()
    throw error
  }
}
