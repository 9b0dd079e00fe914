/** The address of RabbitMQ's HTTP API, as an operator types it. */

import { fail, ok, type Result } from '@warren/kernel'
import type { HttpClient } from '@warren/platform'

export interface ApiAddress {
  /** The address without credentials, safe to display. */
  readonly shown: string
  readonly host: string
  readonly user: string
  readonly password: string
  /** Undefined for plain HTTP. */
  readonly tls: ConstructorParameters<typeof HttpClient>[0]
}

const API_PORT = 15_672
/** The maximum number of intermediate CAs, as for shovels. */
const DEPTH = 10
const HOW = "invalid address: use that of RabbitMQ's HTTP API, http://USER:PASSWORD@HOST:15672"

/** The user defaults to `guest` and the HTTP port to 15672. Errors never repeat the text, which may have a password. */
export function parseApiAddress(text: string): Result<ApiAddress, string> {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url === undefined || !/^https?:$/.test(url.protocol) || url.hostname === '') return fail(HOW)
  // An unescaped /, ? or # in a password ends the host part early, and the password would be shown as the address.
  if (`${url.pathname}${url.search}${url.hash}`.includes('@')) return fail(`${HOW}, with the password percent-encoded`)
  const [user, password] = [decoded(url.username), decoded(url.password)]
  if (user === undefined || password === undefined)
    return fail(`${HOW}, and write a % in the user name or password as %25`)
  const hasPort = /^https?:\/\/(?:[^/]*@)?(?:\[[^\]]*\]|[^/:]*):\d/i.test(text)
  if (url.protocol === 'http:' && !hasPort) url.port = String(API_PORT)
  const isNamed = user !== ''
  return ok({
    shown: `${url.origin}${url.pathname.replace(/\/(?:api\/?)?$/, '')}`,
    host: url.hostname,
    user: isNamed ? user : 'guest',
    password: isNamed ? password : 'guest',
    tls: url.protocol === 'https:' ? tlsOf(url.search) : undefined,
  })
}

/** The options have the names of those in an `amqps` address. The server is always verified. */
function tlsOf(query: string): ApiAddress['tls'] {
  // Only a form writes a space as a plus sign.
  const options = new URLSearchParams(query.replaceAll('+', '%2B'))
  const option = (name: string): string | undefined => options.get(name) ?? undefined
  return {
    caCertFile: option('cacertfile'),
    certFile: option('certfile'),
    keyFile: option('keyfile') ?? option('certfile'),
    password: option('password'),
    verifies: true,
    serverName: undefined,
    depth: DEPTH,
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
    ciphers: undefined,
  }
}

function decoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text)
  } catch {
    return undefined // The caller reports the invalid encoding.
  }
}
