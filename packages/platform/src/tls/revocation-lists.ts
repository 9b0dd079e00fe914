/** Reads certificate revocation lists (CRLs) from PEM files, or from directories such as `openssl rehash` creates. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { createSecureContext } from 'node:tls'
import { errorMessage, fail, ok, type Result } from '@warren/kernel'
import { decodePem } from '@warren/rpc'

const LIST = /-----BEGIN X509 CRL-----[\s\S]+?-----END X509 CRL-----/g

/** Fails if a path has no list or a damaged one, because every client certificate would then be rejected. */
export function readRevocationLists(paths: readonly string[]): Result<readonly string[], string> {
  const lists = new Set<string>()
  for (const path of paths) {
    let found: readonly string[]
    try {
      found = filesOf(path).flatMap(listsIn)
      createSecureContext({ crl: [...found] }) // Node has no other way to parse a list.
    } catch (error) {
      return fail(`${path}: ${errorMessage(error)}`)
    }
    if (found.length === 0) return fail(`${path}: no revocation list in PEM format (-----BEGIN X509 CRL-----)`)
    // A directory holds both a file and links to it.
    for (const list of found) lists.add(list)
  }
  return ok([...lists])
}

function listsIn(file: string): readonly string[] {
  const text = decodePem(readFileSync(file))
  if (!text.ok) throw new Error(text.error)
  return text.value.match(LIST) ?? []
}

/** The files of a directory, or else the path itself. Throws if the path cannot be examined. */
export function filesOf(path: string): readonly string[] {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path]
  const entries = readdirSync(path).sort()
  return entries.map((name) => join(path, name)).filter((file) => statSync(file, { throwIfNoEntry: false })?.isFile())
}
