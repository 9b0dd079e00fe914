/** Checks that the certificates of the listeners suit a new machine. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { errorMessage } from '@warren/kernel'
import type { Machine } from './rules/machines.ts'
import { readLimited } from './rules/source-directory.ts'

/** Returns the machine's certificate, followed by its key. Throws with a text for the operator. */
export function readCertificate(directory: string, { host }: Machine): Buffer {
  const [certFile, keyFile] = [join(directory, `${host}.pem`), join(directory, `${host}-key.pem`)]
  try {
    const [certificate, key] = [readLimited(certFile), readLimited(keyFile)]
    if (key.includes('ENCRYPTED')) throw new Error('the key is encrypted')
    if (!new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key)))
      throw new Error('the key belongs to another certificate')
    return Buffer.concat([certificate, Buffer.from('\n'), key])
  } catch (error) {
    throw new Error(`--certificates: ${certFile} and ${keyFile} cannot be used: ${errorMessage(error)}`, {
      cause: error,
    })
  }
}

/** Explains why clients would reject the certificate on this machine. Undefined if they would accept it. */
export function certificateFault(content: string | Buffer, { host }: Machine): string | undefined {
  try {
    const certificate = new X509Certificate(content)
    const match = isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)
    const names = certificate.subjectAltName ?? certificate.subject?.replaceAll('\n', ', ')
    return match === undefined
      ? `is for ${names}, so clients that connect to ${host} by that name will reject it`
      : undefined
  } catch (error) {
    return `is not a certificate (${errorMessage(error)})`
  }
}
