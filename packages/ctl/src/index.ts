export { programOf } from './invocation/program.ts'
export { thisMachine } from './machine.ts'
export { runCtl } from './run-ctl.ts'
