/** The configuration of a node that runs in somebody else's process: nothing comes from the machine's files or variables. */

import { type Config, loadConfig } from '@warren/config'
import { fail, ok } from '@warren/kernel'
import { memoryBytes } from '../application/resource-monitor.ts'
import type { BrokerOptions } from './api.ts'

export interface NodePlace {
  readonly name: string
  readonly port: number
  readonly httpPort: number | 'none'
  readonly directory: string
  readonly clusterPort: number
}

/** What `settings` would be written in. */
const FILE = 'settings'

/** Throws with a sentence for each thing that is wrong. */
export function embeddedConfig(
  { host = '127.0.0.1', settings = {}, log = 'silent' }: BrokerOptions,
  { name, port, httpPort, directory, clusterPort }: NodePlace,
): Config {
  const flags = {
    name,
    config: FILE,
    'data-dir': directory,
    'cookie-file': `${directory}/cookie`,
    'log-level': log === 'silent' ? 'none' : log,
    'amqp-port': port,
    'amqp-host': host,
    'cluster-port': clusterPort,
    'cluster-host': host,
    'http-port': httpPort,
    'http-host': host,
    'metrics-port': 'none',
  }
  const lines = Object.entries(settings).map(([key, value]) => `${key} = ${value}\n`)
  const loaded = loadConfig({
    argv: Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, String(value)]),
    environment: {},
    hostName: 'localhost',
    homeDirectory: undefined,
    workingDirectory: '/',
    memoryBytes: memoryBytes(),
    readFile: (file) => (file.endsWith(FILE) ? ok(lines.join('')) : fail('there is no such file')),
  })
  if (!loaded.ok) throw new Error(loaded.error.problems.join('\n'))
  if (loaded.value.kind !== 'config') throw new Error('settings ask for no help')
  return loaded.value.config
}
