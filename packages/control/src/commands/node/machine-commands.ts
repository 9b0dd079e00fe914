/** The commands that describe a node's host and runtime. */
import { lookup } from 'node:dns/promises'
import { networkInterfaces } from 'node:os'
import { DEFAULT_MAX_VERSION, DEFAULT_MIN_VERSION, getCiphers } from 'node:tls'
import { REDACTED, redact } from '@warren/kernel'
import type { ControlReply } from '@warren/rpc'
import {
  type CommandContext,
  type ControlCommand,
  type ControlCommandTable,
  DONE,
  done,
  nameArgument,
  textOption,
} from '../../adapter/command.ts'
import { refused } from '../../adapter/failures.ts'

export const MACHINE_COMMANDS: ControlCommandTable = {
  os_env: lines(ownVariables),
  command_line_arguments: lines(() => withoutSecrets(process.argv.slice(2))),
  tls_versions: lines(tlsVersions),
  cipher_suites: lines(() => getCiphers().map((name) => name.toUpperCase())),
  list_network_interfaces: lines(interfaces),
  resolve_hostname: { needs: 'anything', arguments: 1, run: resolveHostname },
  hipe_compile: { needs: 'anything', run: async () => DONE },
}

const SECRET = /pass|cookie|secret|token|key|headers/i
const TLS_VERSIONS = ['TLSv1.3', 'TLSv1.2', 'TLSv1.1', 'TLSv1']

function lines(read: () => readonly string[]): ControlCommand {
  return { needs: 'anything', arguments: 0, run: async () => done({ lines: [...read()] }) }
}

/** The WARREN_ and RABBITMQ_ variables. Erlang arguments may hold a cookie or a password among other settings. */
function ownVariables(): readonly string[] {
  const own = Object.entries(process.env).filter(([name]) => /^(WARREN|RABBITMQ)_/.test(name) && !SECRET.test(name))
  return own
    .map(([name, value = '']) => `${name}=${name.includes('ERL_') && SECRET.test(value) ? REDACTED : redact(value)}`)
    .sort()
}

/** Hides the value of `--flag value` and `--flag=value` if the name of the flag suggests a secret. */
function withoutSecrets(words: readonly string[]): readonly string[] {
  return words.map((word, i) => {
    const [, flag = ''] = /^(-[^=]*)=/.exec(word) ?? []
    if (SECRET.test(flag)) return `${flag}=${REDACTED}`
    const previous = words[i - 1] ?? ''
    return /^-[^=]*$/.test(previous) && SECRET.test(previous) ? REDACTED : redact(word)
  })
}

function tlsVersions(): readonly string[] {
  const [newest, oldest] = [TLS_VERSIONS.indexOf(DEFAULT_MAX_VERSION), TLS_VERSIONS.indexOf(DEFAULT_MIN_VERSION)]
  return TLS_VERSIONS.slice(newest, oldest + 1).map((version) => version.toLowerCase())
}

function interfaces(): readonly string[] {
  return Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) => [
    `Interface ${name}`,
    '',
    ...addresses.flatMap(({ address, netmask }) => [`netmask: ${netmask}`, `addr: ${address}`]),
    '',
  ])
}

async function resolveHostname({ request }: CommandContext): Promise<ControlReply> {
  const name = nameArgument(request, 0, 'hostname')
  const family = textOption(request, 'address-family')?.toLowerCase() === 'ipv6' ? 6 : 4
  try {
    const addresses = await lookup(name, { all: true, family })
    return done({ lines: addresses.map(({ address }) => address) })
  } catch (error) {
    const code = Error.isError(error) && 'code' in error ? error.code : error
    return refused(`${name} cannot be resolved to an IPv${family} address: ${code}`)
  }
}
