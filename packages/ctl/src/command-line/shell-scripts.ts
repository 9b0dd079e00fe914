/**
 * The scripts for `source <(ctl autocomplete bash)`. They call ctl for the candidates, so they never become outdated.
 */
const PROGRAMS = 'ctl rabbitmqctl rabbitmq-diagnostics rabbitmq-queues rabbitmq-plugins rabbitmq-upgrade'

const BASH = `_warren_ctl() {
  local IFS=$'\\n'
  COMPREPLY=($("\${COMP_WORDS[0]}" --auto-complete "\${COMP_WORDS[@]:0:COMP_CWORD+1}" 2>/dev/null))
}
complete -o default -F _warren_ctl ${PROGRAMS}
`

const ZSH = `_warren_ctl() {
  local -a found
  found=("\${(@f)$("\${words[1]}" --auto-complete "\${(@)words[1,CURRENT]}" 2>/dev/null)}")
  if (( \${#found[1]} )); then compadd -- "\${found[@]}"; else _files; fi
}
(( \${+functions[compdef]} )) || { autoload -Uz compinit && compinit }
compdef _warren_ctl ${PROGRAMS}
`

export const SHELL_SCRIPTS: ReadonlyMap<string, string> = new Map([
  ['bash', BASH],
  ['zsh', ZSH],
])
