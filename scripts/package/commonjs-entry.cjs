// The package's entry point for `require`. Jest replaces `require` with a loader that cannot load ES modules by default,
// so this uses Node's own loader. The broker then runs outside Jest's sandbox, unaffected by its mocks and fake timers.
const { runInThisContext } = require('node:vm')

const { createRequire } = runInThisContext('process').getBuiltinModule('node:module')
exports.startBroker = createRequire(__filename)('./index.js').startBroker
