// What is installed elsewhere: the programs and `startBroker` as plain JavaScript in dist/, for type stripping ends at node_modules. npm runs
// it before it packs (`prepare`), and after each `npm install` in a clone, where nothing needs it: there it may be left out.
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildConsole } from '../../packages/console/build-console.js'

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))))
/** The tests name a folder of their own. */
const dist = process.argv[2] ?? join(root, 'dist')
const PROGRAMS = { warren: 'server', ctl: 'ctl', 'warren-perf': 'perf' }
/** Node's own oldest version that runs what comes out. */
const TARGET = 'node20'

const bundler = await import('rolldown').catch((error) => {
  if (process.env.npm_command === 'pack') throw error
  console.log(`dist/ is not built (${error.message}); a clone runs without it`)
})
if (bundler !== undefined) {
  await build(bundler)
  if (process.argv[2] === undefined) await buildConsole()
  await buildConsole(join(dist, 'site'))
}

async function build({ rolldown }) {
  const sources = Object.entries(PROGRAMS).map(([name, folder]) => [
    name,
    join(root, 'packages', folder, 'src/main.ts'),
  ])
  const bundle = await rolldown({
    input: { ...Object.fromEntries(sources), index: join(root, 'packages/server/src/index.ts') },
    platform: 'node',
    external: (name, importer, isResolved) =>
      !isResolved && importer !== undefined && !name.startsWith('.') && !name.startsWith('@warren/'),
    transform: { target: TARGET },
  })
  rmSync(dist, { recursive: true, force: true })
  await bundle.write({ dir: dist, format: 'esm', sourcemap: true, chunkFileNames: 'shared/[name].js' })
  await bundle.close()
  mkdirSync(join(dist, 'bin'))
  // The HTTP API gives it away, from beside its own code.
  copyFileSync(join(root, 'packages/management/src/pages/rabbitmqadmin'), join(dist, 'shared/rabbitmqadmin'))
  for (const [name, folder] of Object.entries(PROGRAMS)) {
    const launcher = readFileSync(join(root, 'packages', folder, 'bin', `${name}.js`), 'utf8')
    const moved = launcher.replace('../../../scripts/', '../../scripts/').replace('../src/main.ts', `../${name}.js`)
    writeFileSync(join(dist, 'bin', `${name}.js`), moved, { mode: 0o755 })
  }
  // It imports nothing, so that what it says in TypeScript is its declaration, too.
  copyFileSync(join(root, 'packages/server/src/embedded/api.ts'), join(dist, 'api.d.ts'))
  const types = "export * from './api.js'\nexport declare const startBroker: import('./api.js').StartBroker\n"
  writeFileSync(join(dist, 'index.d.ts'), types)
}
