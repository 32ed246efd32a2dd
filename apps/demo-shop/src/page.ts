/** The storefront page, updated by a live query. */
export const PAGE = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>The chandlery</title>
<style>
  :root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif }
  body { max-width: 44rem; margin: 2rem auto; padding: 0 1rem }
  h1 { margin-bottom: 0 }
  h2 { margin: 2rem 0 .25rem; font-size: 1.1rem }
  #state { margin-top: 0; opacity: .7 }
  table { width: 100%; border-collapse: collapse; table-layout: fixed; font-variant-numeric: tabular-nums }
  th, td { padding: .3rem 0; border-bottom: 1px solid #8884; text-align: right }
  tr > :first-child { text-align: left }
</style>
<h1>The chandlery</h1>
<p id="state" role="status">Connecting…</p>
<h2>Stock</h2>
<table><thead><tr><th>Item<th>Price<th>Left<tbody id="stock"></table>
<h2>Latest orders</h2>
<table><thead><tr><th>Time<th>Item<th>Total<th>Discount<th>Mail<tbody id="orders"></table>
<script type="module">
  const euros = (cents) => (cents / 100).toLocaleString('en', { style: 'currency', currency: 'EUR' })
  const say = (text) => (document.getElementById('state').textContent = text)

  function fill(id, rows) {
    const body = document.getElementById(id)
    body.replaceChildren()
    for (const cells of rows) {
      const row = body.insertRow()
      for (const cell of cells) row.insertCell().textContent = cell
    }
  }

  const events = new EventSource('/events')
  events.onerror = () => say('This process is down. Reconnecting…')
  events.onmessage = ({ data }) => {
    const { stock, orders, version } = JSON.parse(data)
    say('Live from ' + location.host + ', version ' + version)
    fill('stock', stock.map(({ key, value }) => [key, euros(value.priceCents), value.count || 'sold out']))
    fill('orders', orders.map(({ value }) => [
      new Date(value.placedAt).toLocaleTimeString(),
      value.count + ' × ' + value.item,
      euros(value.totalCents),
      value.discountCents ? euros(value.discountCents) : '',
      value.isConfirmed ? 'sent' : 'waiting',
    ]))
  }
</script>
</html>`
