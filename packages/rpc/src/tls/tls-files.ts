/** Reads and validates the inter-node TLS files, so that problems are reported before any connection uses them. */
import { errorMessage, fail, ok, type Result } from '@warren/kernel'
import { chainOf } from './certificate-chain.ts'
import { certificateProblems, type TlsFiles } from './certificate-check.ts'
import { readCertificates, readPrivateKey } from './pem-files.ts'
import { TlsIdentity } from './tls-identity.ts'
import { nameLine } from './tls-texts.ts'

interface TlsFilesUse {
  /** The host that the local certificate must match. Omitted by ctl, which is never dialled. */
  readonly ownHost?: string
  readonly nowMs: number
}

/** Fails with one message per problem. Each names the file, the problem and the fix. */
export function readTlsFiles(files: TlsFiles, use: TlsFilesUse): Result<TlsIdentity, readonly string[]> {
  try {
    return readIdentity(files, use)
  } catch (error) {
    // OpenSSL applies further rules, such as a minimum key size, only when it builds a context.
    return fail([`${files.certFile}: rejected by OpenSSL: ${errorMessage(error)}`])
  }
}

function readIdentity(files: TlsFiles, use: TlsFilesUse): Result<TlsIdentity, readonly string[]> {
  const authorities = readCertificates(files.caCertFile, 'CA certificates')
  const chain = readCertificates(files.certFile, "this side's certificate")
  const key = readPrivateKey(files.keyFile, files.password)
  const problems: string[] = []
  for (const part of [authorities, chain, key]) if (!part.ok) problems.push(part.error)
  if (!authorities.ok || !chain.ok || !key.ok) return fail(problems)
  const ownHost = files.checksHost ? use.ownHost : undefined
  const parts = { authorities: authorities.value, chain: chain.value, key: key.value }
  problems.push(...certificateProblems({ ...parts, files, ownHost, nowMs: use.nowMs }))
  const [own] = chain.value
  const expiry = own && chainOf(own, chain.value, authorities.value).expiry
  if (expiry === undefined || Number.isNaN(expiry.expiresAtMs)) {
    return fail([...problems, `${files.certFile}: the expiry date of the certificate is invalid`])
  }
  if (problems.length > 0) return fail(problems)
  return ok(
    new TlsIdentity({
      authorities: authorities.value.map(String),
      chain: chain.value.map(String).join(''),
      key: key.value.export({ type: 'pkcs8', format: 'pem' }).toString(),
      subject: nameLine(chain.value[0]?.subject),
      ...expiry,
      checksHost: files.checksHost,
      ownHost: use.ownHost,
      mode: files.mode ?? 'require',
    }),
  )
}
