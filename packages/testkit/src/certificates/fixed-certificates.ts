/** Committed certificates, for tests that need no CA of their own. fixed/make.sh describes each. */
import { join } from 'node:path'
import { readTlsFiles, type TlsFiles, type TlsIdentity } from '@warren/rpc/client'

export const FIXED_CERTIFICATES = join(import.meta.dirname, 'fixed')

/** A time at which all certificates are valid, including `expired`. */
export const WHEN_ALL_ARE_VALID_MS = Date.UTC(2000, 6)

export function pemFile(name: string): string {
  return join(FIXED_CERTIFICATES, `${name}.pem`)
}

export function tlsFiles(parts: {
  readonly ca?: string
  readonly certificate?: string
  readonly key?: string
  readonly password?: string
  readonly checksHost?: boolean
}): TlsFiles {
  return {
    caCertFile: pemFile(parts.ca ?? 'ca'),
    certFile: pemFile(parts.certificate ?? 'node'),
    keyFile: pemFile(parts.key ?? 'node-key'),
    password: parts.password,
    checksHost: parts.checksHost ?? true,
  }
}

/** Also loads certificates that peers will refuse, because it validates them as of the year 2000 and for no host. */
export function tlsIdentity(parts: Parameters<typeof tlsFiles>[0] = {}): TlsIdentity {
  const read = readTlsFiles(tlsFiles(parts), { nowMs: WHEN_ALL_ARE_VALID_MS })
  if (!read.ok) throw new Error(read.error.join('\n'))
  return read.value
}
