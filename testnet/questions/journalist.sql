-- A journalist's twelve questions, one on each line, for the benchmark and testnet/interop/test_sql.py.
-- Totals by municipality, the largest suppliers, totals by month, and invoices that were paid twice
SELECT kopare, sum(belopp) FROM ledger WHERE datum BETWEEN DATE '2025-01-01' AND DATE '2025-12-31' GROUP BY 1 ORDER BY 1
SELECT leverantor, sum(belopp) FROM ledger GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10
SELECT substr(CAST(datum AS VARCHAR), 1, 7), sum(belopp) FROM ledger WHERE kopare = 'Provby kommun' AND datum BETWEEN DATE '2025-01-01' AND DATE '2025-12-31' GROUP BY 1 ORDER BY 1
SELECT leverantor, fakturanummer, count(*) FROM ledger GROUP BY 1, 2 HAVING count(*) > 1 ORDER BY 1, 2
-- Per inhabitant, suppliers of all three, the change from last year, and shares
SELECT kommun, sum(belopp) / invanare FROM ledger JOIN population ON kommunkod = kommun_id AND ar = 2025 WHERE datum BETWEEN DATE '2025-01-01' AND DATE '2025-12-31' GROUP BY kommun, invanare ORDER BY 1
SELECT leverantor FROM ledger GROUP BY 1 HAVING count(DISTINCT kopare) = 3 ORDER BY 1
SELECT kopare, 100 * sum(CASE WHEN datum BETWEEN DATE '2025-01-01' AND DATE '2025-12-31' THEN belopp END) / sum(CASE WHEN datum < DATE '2025-01-01' THEN belopp END) - 100 FROM ledger GROUP BY 1 ORDER BY 1
SELECT forvaltning, 100 * sum(belopp) / (SELECT sum(belopp) FROM ledger WHERE kopare = 'Provby kommun') FROM ledger WHERE kopare = 'Provby kommun' GROUP BY 1 ORDER BY 1
-- The median, a rank within groups, one branch of a register, and purchases without a contract
SELECT kopare, median(CAST(belopp AS DOUBLE)) FROM ledger GROUP BY 1 ORDER BY 1
SELECT * FROM (SELECT kopare, leverantor, sum(belopp) AS kr, row_number() OVER (PARTITION BY kopare ORDER BY sum(belopp) DESC) AS plats FROM ledger GROUP BY 1, 2) AS ranked WHERE plats <= 3 ORDER BY 1, 4
SELECT kopare, sum(belopp) FROM ledger JOIN suppliers ON orgnr = leverantor_id WHERE bransch = 'Konsult' GROUP BY 1 ORDER BY 1
SELECT kopare, sum(belopp) FROM ledger WHERE avtal IS NULL GROUP BY 1 ORDER BY 1
