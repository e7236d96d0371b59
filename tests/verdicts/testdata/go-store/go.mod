module example.com/go-store

go 1.19
