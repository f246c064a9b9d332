// Connects the agent's events, the copy of the cluster and the three lists.

import { follow } from './agent.js'
import { Cluster, Selection } from './cluster.js'
import { button, element, find, setCells, setText } from './dom.js'
import { noticeChanges, openEditor } from './editor.js'
import { List } from './list.js'
import { count, dateAndTime, digits, duration, visible } from './text.js'

/** @import { Change, Key, Member } from './cluster.js' */

/** The minimum time between two drawings that changes cause. */
const DRAW_INTERVAL_MS = 100

/** The time for which a changed key is highlighted. */
const FRESH_MS = 1500

/** The colours of member states, kinds of changes, and states of the connection. */
const TONES = {
  good: ['alive', 'join', 'recover', 'Live'],
  warning: ['suspect', 'conflict', 'Loading'],
  bad: ['failed', 'fail', 'evict', 'delete', 'Disconnected'],
}

const cluster = new Cluster()
const selection = new Selection()
const filter = find('filter', HTMLInputElement)

/** @type {'Connecting' | 'Loading' | 'Live' | 'Disconnected'} */
let connection = 'Connecting'
let isWritable = false
/** @typedef {{ id: string, addresses: string[], machine?: string, zone?: string }} Place */
/** @type {Map<string, Place>} */
let places = new Map()
/** Whose keys are listed. Own keys without a member are those of all members. */
let shown = /** @type {{ isShared: boolean, member?: string }} */ ({ isShared: true })
/** The changes that were listed when the user paused. @type {Cluster['recent'] | undefined} */
let paused

/** @type {List<Member>} */
const memberList = new List('members', {
  template: 'member-row',
  fill(row, { name, state, keys }) {
    const { addresses, machine, zone } = places.get(name) ?? {}
    const address = addresses?.join(' ') || 'no address'
    const place = [zone, machine && `machine ${machine}`].filter(Boolean).join(' · ')
    setCells(row, [visible(name), state, address, count(keys.size, 'key'), place])
    setTone(row.children[1], state)
    row.title = `${visible(name)}\n${address}\n${place}`
    row.classList.toggle('chosen', name === shown.member)
  },
  choose({ name }) {
    showKeys({ isShared: false, member: name })
    element('keys-panel').scrollIntoView({ block: 'nearest' })
  },
})

/** @type {List<Key>} */
const keyList = new List('keys', {
  template: 'key-row',
  fill(row, { name, value, participant, changedAt, writtenAt, expiresAt }) {
    const ttl = expiresAt === undefined ? '' : duration(Math.max(expiresAt - Date.now(), 0))
    const [date, time] = writtenAt ? dateAndTime(writtenAt) : ['', '']
    const [today] = dateAndTime(Date.now())
    setCells(row, [name, value, ttl, date === today ? time : date, participant].map(visible))
    row.title = `Written by ${visible(participant)}${date && ` on ${date} at ${time}`}`
    const isFresh = Date.now() - changedAt < FRESH_MS
    if (row.classList.toggle('fresh', isFresh)) drawSoon()
  },
  choose: ({ name, shared, participant }) => openKey(name, shared, participant),
})

/** @type {List<Change & { at: number }>} */
const changeList = new List('changes', {
  template: 'change-row',
  fill(row, { at, kind, participant, key, value }) {
    const what = kind === 'set' ? `${key} = ${value}` : (key ?? participant)
    const who = key === undefined ? '' : participant
    setCells(row, [dateAndTime(at)[1], kind, visible(what), visible(who)])
    setTone(row.children[1], kind)
  },
  choose({ key, shared, participant }) {
    if (key !== undefined) openKey(key, shared, participant)
    else if (cluster.members.get(participant)) showKeys({ isShared: false, member: participant })
  },
})

/**
 * @param {string} key
 * @param {boolean} isShared
 * @param {string} member
 */
function openKey(key, isShared, member) {
  openEditor(isShared ? { key } : { key, member }, isWritable)
}

/**
 * @param {Element} target
 * @param {string} word
 */
function setTone(target, word) {
  const [tone] = Object.entries(TONES).find(([, words]) => words.includes(word)) ?? ['plain']
  target.setAttribute('data-tone', tone)
}

/** @param {typeof shown} keys */
function showKeys(keys) {
  shown = keys
  keyList.rewind()
  draw()
}

let isDrawDue = false

/** Draw once for any number of changes. */
function drawSoon() {
  if (isDrawDue) return
  isDrawDue = true
  setTimeout(() => {
    isDrawDue = false
    draw()
  }, DRAW_INTERVAL_MS)
}

function draw() {
  setText(element('connection'), connection)
  setTone(element('connection'), connection)
  document.body.classList.toggle('stale', connection === 'Disconnected')

  const members = cluster.members.sorted()
  const states = Object.entries(Object.groupBy(members, ({ state }) => state)).sort()
  const counts = states.map(([state, group = []]) => `${digits(group.length)} ${state}`)
  setText(element('member-count'), counts.join(', '))
  memberList.show(members, '')

  drawKeys(members)

  setText(element('change-count'), `${digits(cluster.changeCount)} seen`)
  setText(button('pause'), paused ? 'Resume' : 'Pause')
  changeList.show((paused ?? cluster.recent).toReversed(), 'Changes appear here as they happen.')
}

/** @param {readonly Member[]} members */
function drawKeys(members) {
  const { isShared, member } = shown
  const owners = members.filter(({ name }) => member === undefined || name === member)
  const tables = isShared ? [cluster.shared] : owners.map(({ keys }) => keys)
  const total = tables.reduce((sum, table) => sum + table.size, 0)
  const keys = selection.of(tables, filter.value)

  button('show-shared').ariaPressed = String(isShared)
  button('show-own').ariaPressed = String(!isShared)
  button('add').hidden = !isWritable || !isShared
  button('owner').hidden = member === undefined
  setText(button('owner'), visible(member ?? ''))
  setText(element('who'), isShared ? 'Last writer' : 'Member')
  const part = filter.value ? `${digits(keys.length)} of ` : ''
  setText(element('key-count'), part + count(total, 'key'))
  const none = connection === 'Live' ? 'There are no keys here yet.' : ''
  keyList.show(keys, total > 0 ? 'No key matches the filter.' : none)
}

/**
 * The handler of each type of event. Later agents may send other types.
 * @type {Partial<Record<string, (data: any) => void>>}
 */
const handlers = {
  /** @param {{ cluster: string, id: string, writable: boolean }} node */
  node(node) {
    connection = 'Loading'
    setText(element('failure'), '')
    isWritable = node.writable
    document.title = `${visible(node.cluster)} · plasmid`
    setText(element('cluster'), visible(node.cluster))
    setText(element('agent'), `as ${visible(node.id)} sees it`)
    element('read-only').hidden = isWritable
  },
  /** @param {{ members: Place[], problems: string[] }} status */
  status({ members, problems }) {
    places = new Map(members.map((member) => [member.id, member]))
    const item = (/** @type {string} */ text) =>
      Object.assign(document.createElement('li'), { textContent: visible(text) })
    element('problems').replaceChildren(...problems.map(item))
    element('problems').hidden = problems.length === 0
  },
  /** @param {Change[]} changes */
  changes(changes) {
    cluster.apply(changes, connection === 'Live')
    noticeChanges(changes)
  },
  synced: () => (connection = 'Live'),
  /** @param {string} refusal */
  disconnected(refusal) {
    connection = 'Disconnected'
    setText(element('failure'), visible(refusal))
  },
}

follow((type, data) => {
  handlers[type]?.(data)
  drawSoon()
})
// The TTLs count down.
setInterval(drawSoon, 1000)

button('show-shared').addEventListener('click', () => showKeys({ isShared: true }))
button('show-own').addEventListener('click', () => showKeys({ isShared: false }))
button('owner').addEventListener('click', () => showKeys({ isShared: false }))
button('add').addEventListener('click', () => openEditor(undefined, isWritable))
button('pause').addEventListener('click', () => {
  paused = paused ? undefined : cluster.recent
  draw()
})
filter.addEventListener('input', () => showKeys(shown))
filter.addEventListener('keydown', (event) => {
  if (event.key !== 'ArrowDown' && event.key !== 'Enter') return
  event.preventDefault()
  element('keys').focus()
})
addEventListener('keydown', (event) => {
  if (event.key !== '/' || event.target === filter || document.querySelector('dialog[open]')) return
  event.preventDefault()
  filter.select()
  filter.focus()
})
