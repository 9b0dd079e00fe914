/** The paths of an installation that runs as a systemd service (decision 0100). */
import { join, resolve } from 'node:path'

export type Environment = Readonly<Record<string, string | undefined>>

export interface Installation {
  readonly configDirectory: string
  readonly mainFile: string
  readonly dataDirectory: string
  readonly cookieFile: string
  readonly logDirectory: string
  /** Where ctl finds the running nodes. */
  readonly registryDirectory: string
  /** Every user of the machine may connect to a Unix domain socket in this directory. */
  readonly socketDirectory: string
}

/** The flag of `warren` in the unit's own command line. A drop-in of an earlier release lacks it. */
export const SERVICE_FLAG = '--service'
export const SERVICE_USER = 'warren'
export const PLUGINS_FILE = 'enabled_plugins'

/** `root` precedes every path. It is `/`, except in tests. */
export function installationIn(root: string): Installation {
  const configDirectory = resolve(root, 'etc/warren')
  const dataDirectory = resolve(root, 'var/lib/warren')
  return {
    configDirectory,
    mainFile: join(configDirectory, 'warren.conf'),
    dataDirectory,
    cookieFile: join(dataDirectory, '.erlang.cookie'),
    logDirectory: resolve(root, 'var/log/warren'),
    registryDirectory: resolve(root, 'run/warren'),
    socketDirectory: resolve(root, 'run/warren-sockets'),
  }
}

/** Undefined for a node that was started by hand. Only the unit sets the variable, and passes the flag. */
export function installationOf(environment: Environment, hasServiceFlag: boolean): Installation | undefined {
  const root = environment['WARREN_INSTALLATION'] || (hasServiceFlag ? '/' : undefined)
  return root === undefined ? undefined : installationIn(root)
}
