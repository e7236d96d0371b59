// Counts likes in PostgreSQL or MariaDB. The first argument names a mistake, and FIXED=true takes it out.
package main

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/lib/pq"
)

var kind, fixed = os.Args[1], os.Getenv("FIXED") == "true"

func serve(path string, handle func() (any, error)) {
	http.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) {
		result, err := handle()
		if err != nil {
			http.Error(w, err.Error(), 503)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(result)
	})
}

func main() {
	db, _ := sql.Open("postgres", os.Getenv("DB")+"?sslmode=disable")
	if kind == "mysql-demote" {
		// Without rejectReadOnly, the pool keeps connections that have become read-only.
		db, _ = sql.Open("mysql", fmt.Sprintf("%s?rejectReadOnly=%t", os.Getenv("DB"), fixed))
	}
	if _, err := db.Exec("create table if not exists likes (n int)"); err != nil {
		log.Fatal(err)
	}
	serve("/like", func() (any, error) {
		if kind == "clean-close" && fixed {
			tx, err := db.Begin()
			if err != nil {
				return nil, err
			}
			defer tx.Rollback()
			if _, err = tx.Exec("insert into likes values (1)"); err != nil {
				return nil, err
			}
			return "ok", tx.Commit()
		}
		// Outside of a transaction, lib/pq repeats a statement if the connection is closed in place of the reply.
		_, err := db.Exec("insert into likes values (1)")
		return "ok", err
	})
	serve("/likes", func() (any, error) {
		var n int
		err := db.QueryRow("select count(*) from likes").Scan(&n)
		return n, err
	})
	log.Fatal(http.ListenAndServe(os.Getenv("HOST")+":8080", nil))
}
