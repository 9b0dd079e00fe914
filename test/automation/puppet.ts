// Puppet's module puppet-rabbitmq, with site.pp.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Machine } from './machine.ts'
import { runTool, type Tool } from './tool.ts'

const PLUGINS = ['management', 'shovel', 'federation'].map((name) => `plugin[rabbitmq_${name}]`)
const REPAIRED = ['user[admin]', 'policy[limits@shop]', 'queue[orders.new@shop]', 'binding[sales@orders.new@shop]']

/**
 * The module has fixed paths for rabbitmqadmin and its configuration. They are added in a mount namespace, so that the
 * files of this machine stay as they are. The first argument is a folder with `bin` and `etc`.
 */
const WITH_OVERLAYS = `mount -t overlay overlay -o "lowerdir=$1/bin:/usr/bin" /usr/bin &&
  mount -t overlay overlay -o "lowerdir=$1/etc:/etc" /etc && shift && exec "$@"`

export const PUPPET: Tool = {
  debianPackages: ['puppet-module-puppetlabs-rabbitmq'],

  async apply(machine, { folder }) {
    const own = join(folder, 'puppet')
    await installRabbitmqadmin(machine, own)
    // The manifest needs no facts, and Facter would look for a cloud's metadata service.
    writeFile(join(own, 'client_data/facts/broker.json'), JSON.stringify({ name: 'broker', values: {} }))
    const settings = [`--confdir=${own}`, `--vardir=${own}`, '--certname=broker', '--facts_terminus=json']
    const options = ['--modulepath=/usr/share/puppet/modules', '--color=false', '--detailed-exitcodes', '--no-report']
    const puppet = ['puppet', 'apply', ...settings, ...options, join(import.meta.dirname, 'site.pp')]
    const output = await runTool(machine, ['unshare', '--mount', 'sh', '-c', WITH_OVERLAYS, 'sh', own, ...puppet], {
      variables: { HOME: own },
      exitCodes: [0, 2], // 2 means that resources have changed.
    })
    const changed = output.matchAll(/^Notice: \/Stage\[main\]\/Main\/Rabbitmq_(\w+\[.+?\])\//gm)
    return [...new Set(Array.from(changed, ([, resource = '']) => resource))]
  },

  changes: {
    created: [
      ...[...PLUGINS, ...REPAIRED, 'vhost[shop]', 'user[app]', 'parameter[origin@shop]', 'exchange[sales@shop]'],
      ...['user_permissions[admin@shop]', 'user_permissions[app@shop]'],
    ],
    repaired: REPAIRED,
    onNewNode: PLUGINS,
  },
}

/** Downloads the program from the node, as the module's class does. */
async function installRabbitmqadmin({ httpPort }: Machine, root: string): Promise<void> {
  const response = await fetch(`http://127.0.0.1:${httpPort}/cli/rabbitmqadmin`)
  if (!response.ok) throw new Error(`the download of rabbitmqadmin failed with status ${response.status}`)
  writeFile(join(root, 'bin/rabbitmqadmin'), await response.text(), 0o755)
  writeFile(join(root, 'etc/rabbitmq/rabbitmqadmin.conf'), `[default]\nhostname = 127.0.0.1\nport = ${httpPort}\n`)
}

function writeFile(file: string, text: string, mode = 0o644): void {
  mkdirSync(join(file, '..'), { recursive: true })
  writeFileSync(file, text, { mode })
}
