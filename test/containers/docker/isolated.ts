// The checks of the built image. main.ts starts this file in a network namespace that has only a loopback interface.
// Its argument is the engine's folder, which also has a copy of the clone.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { checkClusterShapes } from './clusters/shapes.ts'
import { removeContainers, showLogs } from './containers.ts'
import { Engine } from './engine.ts'
import { checkManual } from './manual.ts'
import { CHECKS } from './replacement.ts'
import { checkTestcontainers } from './testcontainers.ts'

const [folder = ''] = process.argv.slice(2)
const engine = new Engine(folder)

execFileSync('ip', ['link', 'set', 'lo', 'up'])
try {
  await engine.start('own')
  await checkTestcontainers(engine, folder)
  for (const check of CHECKS) {
    await removeContainers(engine)
    await check(engine, folder)
  }
  await checkClusterShapes(engine, folder)
  await checkManual(engine, join(folder, 'clone'))
} catch (error) {
  console.error(error)
  await showLogs(engine)
  process.exitCode = 1
} finally {
  await engine.stop()
}
// A failed check can leave a client's timers behind.
process.exit()
