// What the examples' pages share.
const byId = id => document.getElementById(id)
const number = value => value.toLocaleString('en')

// Anybody who may write to a topic can put anything into a record, so its text is escaped.
const escaped = text => String(text).replace(/[&<>"']/g, character => `&#${character.charCodeAt(0)};`)

// Calls draw with the program's state, twice a second.
async function poll(draw) {
  const state = await fetch('state').then(response => response.json(), () => ({ problem: 'The program has ended.' }))
  setTimeout(() => poll(draw), 500)
  byId('problem').textContent = state.problem ?? ''
  if (!state.problem) draw(state)
}
