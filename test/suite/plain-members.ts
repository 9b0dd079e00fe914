// Makes a test process compile the sources as a node does.
import { registerHooks } from 'node:module'
import { loadWithPlainMembers } from '../../packages/server/src/process/source-imports.ts'

registerHooks({ load: loadWithPlainMembers })
