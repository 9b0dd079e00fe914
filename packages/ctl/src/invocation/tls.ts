/**
 * Finds the TLS files for a node. In order of precedence: the `--tls-*` options, the environment, and the files of a
 * local node.
 */
import { fail, ok, type Result } from '@warren/kernel'
import { type NodeLocation, readTlsFiles, type TlsFiles, type TlsIdentity } from '@warren/rpc/client'

export interface TlsOptions {
  readonly caCertFile: string | undefined
  readonly certFile: string | undefined
  readonly keyFile: string | undefined
  readonly checksHost: boolean
}

interface TlsSources {
  readonly options: TlsOptions
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly location: NodeLocation
}

// The node reads the same variables, so one environment serves both.
const VARIABLES = {
  caCertFile: 'WARREN_CLUSTER_TLS_CACERTFILE',
  certFile: 'WARREN_CLUSTER_TLS_CERTFILE',
  keyFile: 'WARREN_CLUSTER_TLS_KEYFILE',
} as const
const PASSWORD_VARIABLE = 'WARREN_CLUSTER_TLS_PASSWORD'
const VERIFY_VARIABLE = 'WARREN_CLUSTER_TLS_VERIFY_HOSTNAME'

/** Undefined means a connection without certificates. Fails with a message for the user. */
export function findTls({ options, environment, location }: TlsSources): Result<TlsIdentity | undefined, string> {
  const given = givenFiles(options, environment)
  if (!given.ok) return given
  const files = given.value ?? location.tls
  if (files === undefined) return ok(undefined)
  const checksHost =
    options.checksHost && environment[VERIFY_VARIABLE] !== 'false' && location.tls?.checksHost !== false
  const password = environment[PASSWORD_VARIABLE] || undefined
  const read = readTlsFiles({ ...files, checksHost, password }, { nowMs: Date.now() })
  if (read.ok) return read
  const advice =
    given.value === undefined
      ? `\nThese are the files of ${location.name} itself; specify others with --tls-cacertfile, --tls-certfile and --tls-keyfile`
      : ''
  return fail(`${read.error.join('\n')}${advice}`)
}

function givenFiles(
  options: TlsOptions,
  environment: TlsSources['environment'],
): Result<Omit<TlsFiles, 'checksHost'> | undefined, string> {
  const given = (part: keyof typeof VARIABLES) => options[part] ?? (environment[VARIABLES[part]] || undefined)
  const [caCertFile, certFile, keyFile] = [given('caCertFile'), given('certFile'), given('keyFile')]
  if (caCertFile === undefined && certFile === undefined && keyFile === undefined) return ok(undefined)
  if (caCertFile !== undefined && certFile !== undefined && keyFile !== undefined) {
    return ok({ caCertFile, certFile, keyFile })
  }
  return fail('TLS needs all of --tls-cacertfile, --tls-certfile and --tls-keyfile, or none of them')
}
