// `npm run soak -- frameworks`: real frameworks on a node of Warren and on a cluster. `--rabbitmq` runs the same on the
// installed RabbitMQ, `--missing-packages` prints what `apt-get install` would have to bring; other arguments go to
// vitest.
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { installOwnPackages } from '@warren/testkit/install'
import { FRAMEWORKS, installedVersions, missingDebianPackages } from './versions.ts'

const root = resolve(import.meta.dirname, '../..')
const args = process.argv.slice(2)

if (args.includes('--missing-packages')) {
  console.log(missingDebianPackages().join(' '))
  process.exit(0)
}

// Without a registry the frameworks from npm are left out.
if (!installOwnPackages(import.meta.dirname)) console.log('npm install failed in test/frameworks')
const versions = installedVersions()
const manual = readFileSync(join(root, 'packages/docs/compatibility.md'), 'utf8')
for (const [name, version] of Object.entries(versions)) {
  const isInTable = new RegExp(`^\\| ${name} +\\| ${version} +\\|`, 'm').test(manual)
  console.log(`${name} ${version}${isInTable ? '' : ' (the manual has another version)'}`)
}
for (const { name, debian = ['npm install'] } of FRAMEWORKS)
  if (versions[name] === undefined) console.log(`${name} is not installed and left out; it needs ${debian.join(', ')}`)

const config = join(import.meta.dirname, 'vitest.config.ts')
const rest = args.filter((argument) => argument !== '--rabbitmq')
const command = [join(root, 'node_modules/vitest/vitest.mjs'), 'run', '--config', config, ...rest]
const broker = args.includes('--rabbitmq') ? 'rabbitmq' : 'warren'
const result = spawnSync(process.execPath, command, {
  cwd: root,
  stdio: 'inherit',
  env: { ...process.env, FRAMEWORKS_BROKER: broker },
})
process.exit(result.status ?? 1)
