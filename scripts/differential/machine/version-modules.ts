// Loads the modules of one version from its source tree. They have the types of this checkout, so a module that moves
// or changes its signature needs a case for the last release here.
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

export type VersionModules = Pick<typeof import('@warren/sim'), 'SimCluster' | 'World'> &
  Pick<typeof import('@warren/config'), 'loadConfig'> &
  Pick<typeof import('@warren/model'), 'FEATURE_FLAG_NAMES'> &
  typeof import('../../../packages/server/src/application/application.ts') &
  typeof import('../../../packages/server/src/application/listener-table.ts') &
  typeof import('../../../packages/server/src/listeners/client-listeners.ts') &
  typeof import('../../../packages/server/src/listeners/pre-login-limiter.ts') &
  typeof import('../../../packages/server/src/settings/broker-settings.ts')

const FILES = [
  'sim/src/cluster/sim-cluster.ts',
  'sim/src/world/world.ts',
  'config/src/index.ts',
  'model/src/index.ts',
  'server/src/application/application.ts',
  'server/src/application/listener-table.ts',
  'server/src/listeners/client-listeners.ts',
  'server/src/listeners/pre-login-limiter.ts',
  'server/src/settings/broker-settings.ts',
]

export async function loadVersion(root: string): Promise<VersionModules> {
  const modules: object[] = []
  for (const file of FILES) modules.push(await import(pathToFileURL(join(root, 'packages', file)).href))
  return Object.assign({}, ...modules)
}
