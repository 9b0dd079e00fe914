/**
 * The commands that turn the bootstrap state of a new cluster (the user guest and the virtual host `/`) into the state
 * that the `default_*` keys describe. They are written in one sync with the bootstrap, so a first start that fails
 * later never leaves guest behind.
 */

import { foundCluster, type LocalMember, type RaftRecovery, type RaftStore } from '@warren/cluster'
import { type Config, type PasswordRules, passwordProblem } from '@warren/config'
import type { UserName, VhostName } from '@warren/kernel'
import type { Command } from '@warren/model'
import { hashPassword } from '@warren/platform'
import { restrictionCommands, userCommands } from '../settings/vhost-defaults.ts'

export type FirstBootDefaults = PasswordRules &
  Pick<
    Config,
    | 'defaultUser'
    | 'defaultPassword'
    | 'defaultVhost'
    | 'defaultUserTags'
    | 'defaultPermissions'
    | 'vhostDefaults'
    | 'definitionsFile'
  >

const GUEST = 'guest' as UserName
const BOOTSTRAP_VHOST = '/' as VhostName

/** The bootstrap already has the password of guest. Throws if the credential validator refuses the default password. */
export function firstBootCommands(defaults: FirstBootDefaults, hash: (password: string) => string): readonly Command[] {
  const { defaultPassword, defaultUserTags: tags, defaultPermissions, vhostDefaults } = defaults
  const user = defaults.defaultUser as UserName
  const vhost = defaults.defaultVhost as VhostName
  // Definitions bring their own users. Only a default user with both a name and a password of its own is added to them.
  const hasUser = defaults.definitionsFile === undefined || (user !== GUEST && defaultPassword !== GUEST)
  const weakness = hasUser ? passwordProblem(defaults, defaultPassword) : undefined
  if (weakness !== undefined) throw new Error(`cannot create the default user: ${weakness}. Change default_pass`)
  const commands: Command[] = []
  if (vhost !== BOOTSTRAP_VHOST) {
    commands.push({ kind: 'addVhost', name: vhost, description: 'Default virtual host', tags: [] })
    commands.push({ kind: 'deleteVhost', name: BOOTSTRAP_VHOST })
  }
  if (hasUser && user === GUEST) commands.push({ kind: 'setUserTags', name: user, tags })
  else commands.push({ kind: 'deleteUser', name: GUEST })
  if (hasUser && user !== GUEST)
    commands.push({ kind: 'addUser', name: user, passwordHash: hash(defaultPassword), tags })
  if (hasUser) commands.push({ kind: 'setPermissions', user, vhost, ...defaultPermissions })
  return [...commands, ...restrictionCommands(vhostDefaults, vhost), ...userCommands(vhostDefaults, vhost, hash)]
}

/** Writes the first log of a new cluster. Rejects if the configuration does not allow its default user. */
export function foundConfiguredCluster(config: Config, self: LocalMember, store: RaftStore): Promise<RaftRecovery> {
  const clusterName = config.clusterName ?? self.name
  const hash = (password: string): string => hashPassword(password, config.passwordHashing)
  const guestPasswordHash = hash(config.defaultUser === 'guest' ? config.defaultPassword : 'guest')
  return new Promise<RaftRecovery>((resolve, reject) => {
    // The commands are part of the cluster's first log, so an interrupted first start skips none.
    const commands = firstBootCommands(config, hash)
    const founded: { readonly recovery: RaftRecovery } = {
      recovery: foundCluster({ self, store, clusterName, guestPasswordHash, commands }, (error) => {
        if (error === undefined) setImmediate(() => resolve(founded.recovery))
        else reject(error)
      }),
    }
  })
}
