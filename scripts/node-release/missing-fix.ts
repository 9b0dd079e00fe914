/** Finds the Node release with security fixes that a lock file lacks. */

/** A release from the node-releases package, which lists minor versions but no patch releases. */
export interface Release {
  readonly version: string
  readonly security: boolean
}

export type Missing =
  | { readonly kind: 'published'; readonly version: string; readonly why: string }
  /** The platform's package lags behind Node. */
  | { readonly kind: 'notPublished'; readonly release: string }

/**
 * `published` lists the versions of the platform's package. Every patch release counts, because npm does not say which
 * ones fix vulnerabilities, and about half do.
 */
export function missingFix(
  locked: string,
  releases: readonly Release[],
  published: readonly string[],
): Missing | undefined {
  const isNewer = (version: string) => version.split('.')[0] === locked.split('.')[0] && compare(version, locked) > 0
  const newer = published.filter(isNewer).sort(compare)
  const newest = newer.at(-1)
  const security = releases
    .filter((release) => release.security && isNewer(release.version))
    .map((release) => release.version)
    .sort(compare)
    .at(-1)
  if (newest !== undefined && security !== undefined && compare(newest, security) >= 0) {
    return { kind: 'published', version: newest, why: `the security fixes of ${security}` }
  }
  const patch = newer.findLast((version) => !version.endsWith('.0'))
  if (newest !== undefined && patch !== undefined) {
    return { kind: 'published', version: newest, why: `the fixes of ${patch}, perhaps for security` }
  }
  return security === undefined ? undefined : { kind: 'notPublished', release: security }
}

function compare(one: string, other: string): number {
  return one.localeCompare(other, 'en', { numeric: true })
}
