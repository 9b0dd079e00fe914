// The list of components, in the format CycloneDX 1.5. `npm sbom` would describe the clone instead: it lists the
// workspaces and the bundler's native code for every platform, and does not identify Node.js to a scanner.
import { lockedPackage } from './build.ts'

export const COMPONENTS_FILE = 'sbom.cdx.json'

/** `paths` are the keys of the packages in package-lock.json. */
export function componentList(version: string, paths: readonly string[]): string {
  const warren = { type: 'application', name: 'warren', version, licenses: [{ expression: 'Apache-2.0' }] }
  // The lock file can have one version of a package at several paths.
  const components = new Map(
    paths
      .toSorted()
      .map(componentOf)
      .map((component) => [component.purl, component]),
  )
  const list = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: warren },
    components: [...components.values()],
  }
  return `${JSON.stringify(list, undefined, 2)}\n`
}

function componentOf(path: string): { readonly purl: string } & Record<string, unknown> {
  const name = path.replace(/^.*node_modules\//, '')
  const { version, integrity, license } = lockedPackage(path)
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`
  const isNode = name.startsWith('node-linux-')
  return {
    'bom-ref': purl,
    type: isNode ? 'platform' : 'library',
    name,
    version,
    purl,
    ...(isNode && { description: 'Node.js', cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*` }),
    ...(license !== undefined && { licenses: [{ expression: license }] }),
    hashes: [{ alg: 'SHA-512', content: Buffer.from(integrity.replace('sha512-', ''), 'base64').toString('hex') }],
  }
}
