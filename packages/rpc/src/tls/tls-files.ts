/** Reads and validates the inter-node TLS files once, so that problems are reported before the first connection. */
import { fail, ok, type Result } from '@warren/kernel'
import { certificateProblems } from './certificate-check.ts'
import { readCertificates, readPrivateKey } from './pem-files.ts'
import { TlsIdentity } from './tls-identity.ts'

export interface TlsFiles {
  /** A PEM file with the trusted CAs. The system's CAs are not trusted. */
  readonly caCertFile: string
  /** A PEM file with this side's certificate, followed by any intermediate certificates. */
  readonly certFile: string
  readonly keyFile: string
  /** The password of an encrypted key file. */
  readonly password?: string | undefined
  /** Whether the certificate of a dialled node must match the host in its name. */
  readonly checksHost: boolean
}

interface TlsFilesUse {
  /** The host that the local certificate must match. Omitted by ctl, which is never dialled. */
  readonly ownHost?: string
  readonly nowMs: number
}

/** Fails with one message per problem. Each names the file, the problem and the fix. */
export function readTlsFiles(files: TlsFiles, use: TlsFilesUse): Result<TlsIdentity, readonly string[]> {
  const authorities = readCertificates(files.caCertFile, 'CA certificates')
  const chain = readCertificates(files.certFile, "this side's certificate")
  const key = readPrivateKey(files.keyFile, files.password)
  const problems: string[] = []
  for (const part of [authorities, chain, key]) if (!part.ok) problems.push(part.error)
  if (!authorities.ok || !chain.ok || !key.ok) return fail(problems)
  const ownHost = files.checksHost ? use.ownHost : undefined
  const parts = { authorities: authorities.value, chain: chain.value, key: key.value }
  problems.push(...certificateProblems({ ...parts, files, ownHost, nowMs: use.nowMs }))
  if (problems.length > 0) return fail(problems)
  return ok(
    new TlsIdentity({
      authorities: authorities.value.map(String),
      chain: chain.value.map(String).join(''),
      key: key.value.export({ type: 'pkcs8', format: 'pem' }).toString(),
      expiresAtMs: Date.parse(chain.value[0]?.validTo ?? ''),
      checksHost: files.checksHost,
      ownHost: use.ownHost,
    }),
  )
}
