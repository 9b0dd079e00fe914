// `npm run soak -- automation`: Debian's Puppet module and Ansible collection manage Warren through a whole life cycle.
// It installs them, and needs root.
//
//   npm run soak -- automation [TOOL...]           runs both tools, or the named one
//   npm run soak -- automation --record [TOOL...]  saves what they create in RabbitMQ (see COMPARED_RABBITMQ in
//                                                  packages/testkit/src/rabbitmq/rabbitmq-node.ts)
import { execFileSync, spawnSync } from 'node:child_process'
import { installDebianPackages } from '@warren/testkit/install'
import { useBundle } from '@warren/testkit/nodes'
import { ANSIBLE } from './ansible.ts'
import { recordRabbitmq, runLifeCycle } from './life-cycle.ts'
import { PUPPET } from './puppet.ts'

const TOOLS = Object.entries({ puppet: PUPPET, ansible: ANSIBLE })
const ISOLATED = '--isolated'

const args = process.argv.slice(2)
const names = args.filter((arg) => arg !== '--record' && arg !== ISOLATED)
const tools = TOOLS.filter(([name]) => names.length === 0 || names.includes(name))
if (tools.length < names.length) {
  console.error('Usage: npm run soak -- automation [--record] [puppet] [ansible]')
  process.exit(2)
}

if (!args.includes(ISOLATED)) {
  installDebianPackages(['iproute2', ...tools.flatMap(([, tool]) => tool.debianPackages)])
  useBundle() // The tools start ctl several hundred times.
  // The tools can reach only the nodes of this run, and no process outlives it.
  const namespaces = ['--net', '--pid', '--mount-proc', '--kill-child']
  const command = [process.execPath, ...process.execArgv, import.meta.filename, ISOLATED, ...args]
  process.exit(spawnSync('unshare', [...namespaces, ...command], { stdio: 'inherit' }).status ?? 1)
}

execFileSync('ip', ['link', 'set', 'lo', 'up'])
if (args.includes('--record')) {
  for (const [name, tool] of tools) await recordRabbitmq(name, tool)
} else {
  const runs = tools.map(([name, tool]) =>
    runLifeCycle(name, tool).catch((error: unknown) => {
      console.error(`${name} failed:`, error)
      process.exitCode = 1
    }),
  )
  await Promise.all(runs)
}
