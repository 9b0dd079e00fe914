import { execFileSync, spawnSync } from 'node:child_process'
import { stop } from '../../command-line.ts'

/**
 * Pins this process, and with it every client that it starts, to one core. Returns the prefix for command lines that
 * pins a broker to another core.
 */
export function pinToCores(): readonly string[] {
  const { stdout } = spawnSync('taskset', ['--pid', String(process.pid)], { encoding: 'utf8' })
  const mask = /([\da-f]+)\s*$/.exec(stdout ?? '')?.[1] ?? stop('This benchmark needs taskset, from util-linux.')
  const bits = [...BigInt(`0x${mask}`).toString(2)].reverse()
  const [clients, brokers] = [bits.indexOf('1'), bits.lastIndexOf('1')]
  if (clients === brokers) stop('This benchmark needs two cores.')

  execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', String(clients), String(process.pid)])
  return ['taskset', '--cpu-list', String(brokers)]
}
