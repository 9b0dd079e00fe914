/** Checks the options of `startBroker`, and turns them into the configuration of a node. */
import { inspect } from 'node:util'
import { type Config, loadConfig } from '@warren/config'
import { errorMessage, fail, ok, stringifyJson } from '@warren/kernel'
import { type DefinitionsFile, parseDefinitions } from '@warren/operations'
import { memoryBytes } from '../application/resource-monitor.ts'
import type { BrokerOptions, BrokerProtocol } from './api.ts'

export const DEFAULT_HOST = '127.0.0.1'
export const URL_SCHEMES: Readonly<Record<BrokerProtocol, string>> = {
  mqtt: 'mqtt',
  stomp: 'stomp',
  stream: 'rabbitmq-stream',
  'web-amqp': 'ws',
  'web-mqtt': 'ws',
  'web-stomp': 'ws',
}
const NODES_MAX = 16
const PORT_MAX = 65_535
const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent']
/** The file name under which errors in `settings` are reported. */
const FILE = 'settings'

type OptionRule = readonly [expected: string, isValid: (value: unknown) => boolean]

const RULES: Readonly<Record<keyof BrokerOptions, OptionRule>> = {
  port: [`a whole number from 0 to ${PORT_MAX}`, (value) => isBetween(value, 0, PORT_MAX)],
  host: ['an address', (value) => typeof value === 'string' && value !== ''],
  directory: ['a path', (value) => typeof value === 'string'],
  nodes: [`a whole number from 1 to ${NODES_MAX}`, (value) => isBetween(value, 1, NODES_MAX)],
  http: ['true, false or a port', (value) => typeof value === 'boolean' || isBetween(value, 0, PORT_MAX)],
  protocols: [
    `among ${Object.keys(URL_SCHEMES).join(', ')}`,
    (value) => Array.isArray(value) && value.every((name) => Object.hasOwn(URL_SCHEMES, name)),
  ],
  definitions: ['an object (the setting load_definitions names a file)', isObject],
  settings: ['an object', isObject],
  log: [`one of ${LOG_LEVELS.join(', ')}`, (value) => LOG_LEVELS.some((level) => level === value)],
}

/** The ports of one node. A free port is 0. */
export interface NodePorts {
  readonly amqp: number
  readonly http: number | 'none'
  readonly cluster: number
  readonly protocols: { readonly [protocol in BrokerProtocol]?: number }
}

export interface NodePlace {
  readonly name: string
  /** Below `options.directory`. Unused if the data is in memory. */
  readonly directory: string
  readonly ports: NodePorts
}

/** The caller may be plain JavaScript, so the types promise nothing. Throws for the first mistake. */
export function checkOptions(options: unknown): void {
  if (!isObject(options)) throw new Error(`the options must be an object, not ${inspect(options)}`)
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(RULES, name))
      throw new Error(`unknown option ${name}: the options are ${Object.keys(RULES).join(', ')}`)
    const [expected, isValid] = RULES[name as keyof BrokerOptions]
    if (value !== undefined && !isValid(value)) throw new Error(`${name} must be ${expected}, not ${inspect(value)}`)
  }
}

/** Returns a copy, so that later changes of the caller's object have no effect. Throws if it is not a definitions file. */
export function definitionsOf({ definitions }: BrokerOptions): DefinitionsFile | undefined {
  if (definitions === undefined) return undefined
  try {
    const document = parseDefinitions(Buffer.from(stringifyJson(definitions)))
    if (!document.ok) throw new Error(document.error)
    return { name: 'definitions', document: document.value }
  } catch (error) {
    throw new Error(`definitions: ${errorMessage(error)}`, { cause: error })
  }
}

/** Builds the configuration without reading the machine's files or variables. Throws with one sentence per problem. */
export function embeddedConfig(
  { host = DEFAULT_HOST, settings = {}, log = 'silent' }: BrokerOptions,
  { name, directory, ports }: NodePlace,
  workingDirectory: string,
): Config {
  if (Number(settings['nodes_per_machine'] ?? 1) !== 1)
    throw new Error('nodes_per_machine starts processes, so startBroker does not support it; use the option nodes')
  const flags = {
    name,
    config: `/${FILE}`,
    'data-dir': directory,
    'cookie-file': `${directory}/cookie`,
    'log-level': log === 'silent' ? 'none' : log,
    'amqp-port': ports.amqp,
    'amqp-host': host,
    'cluster-port': ports.cluster,
    'cluster-host': host,
    'http-port': ports.http,
    'http-host': host,
    'metrics-port': 'none',
    ...Object.fromEntries(Object.entries(ports.protocols).map(([protocol, port]) => [`${protocol}-port`, port])),
  }
  // The host program decides how its cores are used.
  const lines = Object.entries({ io_threads: 0, ...settings }).map(([key, value]) => `${key} = ${value}\n`)
  const loaded = loadConfig({
    argv: Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, String(value)]),
    environment: {},
    hostName: 'localhost',
    homeDirectory: undefined,
    workingDirectory,
    memoryBytes: memoryBytes(),
    readFile: (file) =>
      file.endsWith(FILE) ? ok(lines.join('')) : { ...fail('ENOENT: there is no such file'), code: 'ENOENT' },
  })
  if (!loaded.ok) throw new Error(loaded.error.problems.join('\n'))
  if (loaded.value.kind !== 'config') throw new Error('the settings did not produce a configuration')
  return loaded.value.config
}

function isBetween(value: unknown, min: number, max: number): boolean {
  return typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
