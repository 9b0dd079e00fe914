/** The new machines, as `--nodes` lists them. */
import { isIP } from 'node:net'
import { fail, ok, type Result } from '@warren/kernel'

export interface Machine {
  readonly host: string
  /** They replace the addresses on which RabbitMQ listens, in order. Without any, the host name replaces one address. */
  readonly addresses: readonly string[]
}

/** Each machine gets a copy of all files. */
const MACHINES_MAX = 100
/** The name is also that of a directory, and part of a node name. */
const HOST_NAME = /^(?=.{1,253}$)\w[\w-]*(?:\.\w[\w-]*)*$/
const EXPECTED = 'Expected host names, such as node-1,node-2 or node-1=10.0.1.1,node-2=10.0.1.2'

/** `HOST`, `HOST=ADDRESS` or `HOST=ADDRESS+ADDRESS`, separated by commas. */
export function parseMachines(text: string): Result<readonly Machine[], string> {
  const machines: Machine[] = []
  for (const item of text.split(',')) {
    const [host = '', list, excess] = item.split('=').map((part) => part.trim())
    const addresses = list?.split('+') ?? []
    if (!HOST_NAME.test(host) || excess !== undefined || addresses.some((address) => isIP(address) === 0))
      return fail(`${JSON.stringify(item)} is invalid. ${EXPECTED}`)
    if (machines.some((other) => other.host.toLowerCase() === host.toLowerCase())) return fail(`${host} occurs twice`)
    if (machines.push({ host, addresses }) > MACHINES_MAX) return fail(`the limit is ${MACHINES_MAX} machines`)
  }
  return ok(machines)
}

export function nodeNameOn({ host }: Machine): string {
  return `rabbit@${host}`
}
